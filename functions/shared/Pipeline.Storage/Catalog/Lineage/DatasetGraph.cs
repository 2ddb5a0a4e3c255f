namespace Pipeline.Storage;

/// <summary>Resolves the sources that tables and views have stored to today's datasets. Names are as in <see cref="DataUse"/>.</summary>
internal sealed class DatasetGraph
{
    private readonly Dictionary<string, Relation> _byName;
    private readonly ILookup<string, string> _byNameInAnyCase;
    private readonly ILookup<string, string> _byId;
    private readonly ILookup<string, string> _byFormerName;

    public DatasetGraph(IEnumerable<Relation> relations)
    {
        _byName = relations.ToDictionary(relation => DataUse.Dataset(relation.Name));
        _byNameInAnyCase = _byName.Keys.ToLookup(name => name, StringComparer.OrdinalIgnoreCase);
        _byId = _byName.Where(pair => pair.Value.Table is not null)
            .ToLookup(pair => TableLineage.IdOf(pair.Value.Table!.Metadata), pair => pair.Key);
        _byFormerName = Names.SelectMany(name => (LineageOf(name).FormerNames ?? []).Select(former => (Former: former, Name: name)))
            .ToLookup(pair => DataUse.Dataset(pair.Former), pair => pair.Name);
    }

    /// <summary>All tables and views.</summary>
    public IEnumerable<string> Names => _byName.Keys;

    /// <summary>What one of them has stored.</summary>
    public TableLineage LineageOf(string name) => TableLineage.Of(_byName[name].Table?.Metadata);

    /// <summary>The sources of its commits and of its definition.</summary>
    public IEnumerable<DataSource> SourcesOf(string name) => Nearest(LineageOf(name).Sources)
        .Concat((_byName[name].View?.Tables.Values ?? []).Select(source => new DataSource(DataUse.Dataset(source))));

    /// <summary>The tables that have left earlier versions under its name.</summary>
    public IEnumerable<string> PredecessorsOf(string name) => (LineageOf(name).Predecessors ?? [])
        .SelectMany(table => _byFormerName[DataUse.Dataset(table.Name)].Append(DataUse.Dataset(table.Name)).Intersect(_byId[table.Id]));

    /// <summary>The direct ones among some sources, and those that stand in for a deleted table.</summary>
    public IEnumerable<DataSource> Nearest(IEnumerable<DataSource> sources) =>
        sources.Where(source => source.Via is null || !_byId.Contains(source.Via));

    /// <summary>What a source is called today; none if it was deleted and its name is free.</summary>
    public IEnumerable<string> Resolve(DataSource source)
    {
        if (source.Id is { } id && _byId.Contains(id))
        {
            // A table that was dropped and loaded again stands for the old one, as it does once that is purged.
            var isReloaded = DataUse.Datasets(_byId[id]).All(DroppedNames.Contains) && _byName.ContainsKey(source.Name);
            return isReloaded ? _byId[id].Append(source.Name) : _byId[id];
        }

        if (_byName.ContainsKey(source.Name) || !IsDataset(source)) return [source.Name];
        return source.Id is null ? _byNameInAnyCase[source.Name].Union(_byFormerName[source.Name]) : [];
    }

    /// <summary>Whether a source was deleted, or is behind a connection. A table whose log cannot be read may still be it.</summary>
    public bool IsGone(DataSource source) => source.Id is { } id
        ? !_byId.Contains(id) && _byName.GetValueOrDefault(source.Name) is not { Table: null, View: null }
        : !Resolve(source).Any();

    private static bool IsDataset(DataSource source) => source.Name.StartsWith(DataUse.Dataset(""), StringComparison.Ordinal);
}
