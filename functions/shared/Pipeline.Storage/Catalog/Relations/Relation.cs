using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What a name stands for at one moment.</summary>
internal abstract class Relation(string name, RelationKind? kind)
{
    public string Name => name;

    /// <summary>Its kind in SQL; null if nothing has the name.</summary>
    public RelationKind? Kind => kind;

    /// <summary>Its latest version, which has its owner and its lineage; null without a log.</summary>
    public virtual DeltaSnapshot? Table => null;

    /// <summary>Its query and the datasets that this names; null if it has no query.</summary>
    /// <exception cref="DeltaException">Another program has corrupted the definition.</exception>
    public virtual ViewDefinition? View => null;

    /// <summary>The relation of a Delta log that is not being deleted.</summary>
    public static Relation Of(DeltaSnapshot table)
    {
        if (table.Metadata.Configuration.ContainsKey(ViewState.Setting)) return new RefreshedView(table);
        return table.Metadata.Configuration.ContainsKey(StreamingViews.Setting) ? new StreamingView(table) : new DeltaTable(table);
    }
}

/// <summary>A name that is free, or whose dataset is being deleted.</summary>
internal sealed class MissingRelation(string name) : Relation(name, kind: null);

/// <summary>A folder without a log. It counts as a table if it has Parquet files.</summary>
internal sealed class PlainFolder(string name) : Relation(name, RelationKind.Table);

/// <summary>A Delta table that is no view.</summary>
internal sealed class DeltaTable(DeltaSnapshot table) : Relation(table.Dataset, RelationKind.Table)
{
    public override DeltaSnapshot Table => table;
}

/// <summary>A materialized view that REFRESH keeps current.</summary>
internal sealed class RefreshedView(DeltaSnapshot table) : Relation(table.Dataset, RelationKind.MaterializedView)
{
    public override DeltaSnapshot Table => table;

    /// <inheritdoc cref="Relation.View" path="/exception"/>
    public ViewState State => field ??= ViewState.Of(table)!;

    // What it read through plain views is theirs, and may have changed since.
    public override ViewDefinition View => field ??= new(State.Query, State.Sources
        .Where(source => !ViewDefinition.IsSourceName(source.Table)).DistinctBy(source => source.Table)
        .ToDictionary(source => source.Table, source => source.Dataset));
}

/// <summary>A materialized view that a stream keeps current.</summary>
internal sealed class StreamingView(DeltaSnapshot table) : Relation(table.Dataset, RelationKind.MaterializedView)
{
    public override DeltaSnapshot Table => table;

    public override ViewDefinition View => field ??= StreamingViews.Of(table)!;
}

/// <summary>A definition without rows: a plain view, a source or a sink.</summary>
internal sealed class StoredDefinition(string name, ViewDefinition view) : Relation(name, view.Stream?.RelationKind() ?? RelationKind.View)
{
    public override ViewDefinition View => view;
}

/// <summary>In a list, a name whose log or definition cannot be read. It must not block statements about others.</summary>
internal sealed class UnreadableRelation(string name) : Relation(name, RelationKind.Table);
