using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// Lowers a view or a sink to the spec of its stream. The first source that its query names becomes the spec's own events, the others
/// its <c>join</c>, and tables its <c>tables</c>. A view's table is the first of the <c>sinks</c>.
/// </summary>
/// <param name="parts">All sources, sinks and views over sources, by name.</param>
internal sealed class SpecLowering(IReadOnlyDictionary<string, ViewDefinition> parts)
{
    /// <summary>The views and sinks whose streams depend on a name.</summary>
    public IEnumerable<string> OwnersOfStreams(string name) => parts[name].Stream!.Kind == StreamPartKind.ViewSink
        ? parts[name].Tables.Values.Where(parts.ContainsKey)
        : Dependents(name).Where(dependent => parts[dependent].Stream!.HasOwnStream());

    /// <summary>A part, and all whose inlined queries read it.</summary>
    public List<string> Dependents(string name)
    {
        List<string> found = [name];
        for (var i = 0; i < found.Count; i++)
        {
            var read = parts[found[i]];
            found.AddRange(ReadersOf(found[i]).Except(found).Where(reader => parts[reader].Stream!.Kind != StreamPartKind.ViewSink
                && (read.Stream!.Kind == StreamPartKind.Source || InlinedQuery.Follows(parts[reader], read))).ToList());
        }

        return found;
    }

    /// <summary>The spec of a view's or a sink's stream.</summary>
    /// <param name="name">The view or the sink.</param>
    /// <param name="stored">The spec that its stream has; null if there is none.</param>
    /// <param name="isDefined">Whether a statement is defining it, so that a star stands for the columns that its sources have now.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="SpecException">Its sources cannot be read by one stream.</exception>
    public async Task<JsonObject> LowerAsync(string name, JsonElement? stored, bool isDefined, CancellationToken ct)
    {
        var spec = Lower(name);
        var query = (string)spec["query"]!;
        new SourceColumns(query, await UnnamedColumns.AreReadAsync(query, ct), expandsStars: isDefined)
            .Narrow(spec, stored is { } json ? JsonObject.Create(json) : null);
        return spec;
    }

    /// <summary>The same with all columns of its sources. That of a plain view has no sinks.</summary>
    /// <exception cref="SpecException">Its sources cannot be read by one stream.</exception>
    public JsonObject Lower(string name) => new SpecLowering(ViewSources.For(name, parts)).LowerOverSources(name);

    private JsonObject LowerOverSources(string name)
    {
        var inlined = InlinedQuery.Of(name, parts);
        var owner = parts[name] with { Query = inlined.Query, Tables = inlined.Tables };
        var inputs = owner.Tables.ToLookup(table => parts.GetValueOrDefault(table.Value)?.Stream!.Kind == StreamPartKind.Source);
        var sources = inputs[true].ToList();
        if (sources.Count == 0)
            throw new SpecException("", $"The query of '{name}' reads no source. To export a table, use COPY or a job.");
        var aliases = Aliases(owner, sources[0].Key);
        var options = owner.Stream!.ReadOptions();

        var spec = OptionsOf(sources[0].Value);
        foreach (var (table, source) in sources.Skip(1))
            (spec["join"] ??= new JsonObject())[aliases[table]] = Joined(source, spec, options);
        foreach (var (table, dataset) in inputs[false]) (spec["tables"] ??= new JsonObject())[aliases[table]] = dataset;
        spec["query"] = Rename(owner.Query, aliases);
        spec["from"] = "earliest";
        foreach (var field in PartOptions.OfStream.Where(options.ContainsKey)) spec[field] = Take(options, field);

        if (owner.Stream.Kind == StreamPartKind.PlainView) return spec;
        if (owner.Stream.Kind == StreamPartKind.View) options.Insert(0, "dataset", name);
        var sinks = ReadersOf(name).Where(reader => parts[reader].Stream!.Kind == StreamPartKind.ViewSink).Select(OptionsOf);
        spec["sinks"] = new JsonArray([options, .. sinks]);
        var read = sources.Select(source => source.Value).Where(source => !ViewHub.Is(source)).Union(inlined.Views);
        spec[DefinedBy.Field] = new DefinedBy(name, [.. read]).ToJson();
        return spec;
    }

    private static JsonNode? Take(JsonObject options, string field)
    {
        var value = options[field];
        options.Remove(field);
        return value;
    }

    private static string Rename(string query, Dictionary<string, string> aliases)
    {
        if (aliases.All(alias => alias.Key == alias.Value)) return query;
        var references = StreamQueryText.References(query);
        return references.Rewrite([.. references.All.Select(table => aliases[table.Name.Dataset])]);
    }

    // A spec's query knows its own events by their hub's name and as 'events', so no other table may have either.
    private Dictionary<string, string> Aliases(ViewDefinition owner, string first)
    {
        string[] reserved = [KafkaTopic.TableOf(parts[owner.Tables[first]].Stream!.Hubs[0]), StreamSource.Table];
        var aliases = owner.Tables.Keys.ToDictionary(
            table => table, table => table != first && IsReserved(table) ? $"{table} (joined)" : table, StringComparer.OrdinalIgnoreCase);
        if (IsReserved(first)) return aliases;

        // Any other mention may be a CTE, which would take the place of the events.
        aliases[first] = Array.Find(reserved, word => aliases.ContainsKey(word) || !SqlTokens.Mentions(owner.Query, word))
            ?? throw new SpecException("", $"The query uses the name '{StreamSource.Table}', which a stream needs. Choose another.");
        return aliases;

        bool IsReserved(string table) => reserved.Contains(table, StringComparer.OrdinalIgnoreCase);
    }

    private JsonObject Joined(string source, JsonObject first, JsonObject ofView)
    {
        var options = OptionsOf(source);
        if (options.ContainsKey("deduplicate"))
            throw new SpecException("", $"Only the first source of a query can be deduplicated. Name '{source}' first.");
        var needsWatermark = !ofView.ContainsKey("watermark") && !first.ContainsKey("view") && !options.ContainsKey("view");
        if (!JsonNode.DeepEquals(Take(options, "watermark"), first["watermark"]) && needsWatermark)
        {
            throw new SpecException("", $"'{source}' has another watermark than the query's first source, but a stream has one. "
                + "Set it in the view's options, as in WITH (watermark.delay = '5s').");
        }

        // Events of several hubs are shuffled in any case.
        options.Remove("partitionKey");
        return options;
    }

    private JsonObject OptionsOf(string name) => parts[name].Stream!.ReadOptions();

    private IEnumerable<string> ReadersOf(string name) => parts.Where(part => part.Value.Tables.Values.Contains(name))
        .OrderBy(part => part.Value.Stream!.CreatedAt).ThenBy(part => part.Key, StringComparer.Ordinal).Select(part => part.Key);
}
