using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>
/// A statement that runs no query: <c>ALTER</c>, <c>COMMENT ON</c>, <c>DROP</c>, <c>TRUNCATE</c>, <c>OPTIMIZE</c> or <c>CREATE VIEW</c>.
/// </summary>
/// <param name="Target">The table or view.</param>
/// <param name="Action">What it does.</param>
internal sealed record CatalogStatement(string Target, CatalogAction Action) : WriteStatement(OperationOf(Action), Target)
{
    /// <summary>The column that is added or changed.</summary>
    public string? Column { get; init; }

    /// <summary>The new name of that column, or of the table.</summary>
    public string? NewName { get; init; }

    /// <summary>The query of a view, or one whose only column has the column's new type.</summary>
    public string? Query { get; init; }

    /// <summary>Whether IF EXISTS or IF NOT EXISTS makes it do nothing, instead of failing.</summary>
    public bool IsConditional { get; init; }

    /// <summary>The columns of a CLUSTER BY; none for NONE.</summary>
    public IReadOnlyList<string>? ClusterBy { get; init; }

    /// <summary>Whether an OPTIMIZE also sorts the rows that are sorted already.</summary>
    public bool IsFull { get; init; }

    /// <summary>The changes to constraints, defaults and comments; null for none.</summary>
    public IReadOnlyList<TableEdit>? Edits { get; init; }

    /// <summary>What a DROP does about the views that read its target.</summary>
    public DropBehavior Behavior { get; init; }

    /// <summary>Whether an ALTER does nothing if its target is missing.</summary>
    public bool IfTargetExists { get; init; }

    /// <summary>Whether a DROP retains nothing for UNDROP, and deletes what was dropped under the name before.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Purges { get; init; }

    /// <summary>Whether identity columns start at 1 again after a TRUNCATE.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RestartsIdentity { get; init; }

    /// <summary>Whether a TRUNCATE has CASCADE, which asks to empty the tables whose foreign keys reference its target.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TruncatesReferrers { get; init; }

    /// <summary>Whether it drops its target.</summary>
    public bool Drops => Action is CatalogAction.DropTable or CatalogAction.DropView or CatalogAction.DropMaterializedView;

    /// <summary>Whether it gives its target the <see cref="NewName"/>.</summary>
    public bool Renames => Action is CatalogAction.RenameTable or CatalogAction.RenameView or CatalogAction.RenameMaterializedView;

    /// <summary>Whether it defines a view.</summary>
    public bool IsDefinition => Action is CatalogAction.CreateView or CatalogAction.ReplaceView;

    /// <summary>Whether it changes nothing but load options and table properties.</summary>
    public bool SetsOnlyOptions() => Action == CatalogAction.Redefine && Edits?.All(edit => edit is SetOption) == true;

    /// <summary>Whether it changes nothing but table properties.</summary>
    public bool SetsOnlyProperties() => SetsOnlyOptions() && Edits!.Cast<SetOption>().All(option => option.IsProperty());

    /// <summary>The kind of relation that its keywords name, other than a table; null for none.</summary>
    public RelationKind? NamedKind() => Stream?.RelationKind() ?? Action switch
    {
        CatalogAction.DropView or CatalogAction.CreateView or CatalogAction.ReplaceView or CatalogAction.RenameView => RelationKind.View,
        CatalogAction.DropMaterializedView or CatalogAction.RenameMaterializedView => RelationKind.MaterializedView,
        _ => null,
    };

    // Delta's names.
    private static string OperationOf(CatalogAction action) => action switch
    {
        CatalogAction.AddColumn => "ADD COLUMNS",
        CatalogAction.DropColumn => "DROP COLUMNS",
        CatalogAction.RenameColumn => "RENAME COLUMN",
        CatalogAction.WidenColumn => "CHANGE COLUMN",
        CatalogAction.RenameTable or CatalogAction.RenameView or CatalogAction.RenameMaterializedView => "CLONE",
        CatalogAction.Redefine or CatalogAction.SetTiming => "ALTER TABLE",
        CatalogAction.Comment => "COMMENT",
        CatalogAction.CreateView or CatalogAction.ReplaceView => "CREATE VIEW",
        CatalogAction.ClusterBy => "CLUSTER BY",
        CatalogAction.Optimize => "OPTIMIZE",
        CatalogAction.UndropTable or CatalogAction.UndropView => "UNDROP",
        _ => "DELETE",
    };
}

/// <summary>What a <see cref="CatalogStatement"/> does. Plans store these numbers.</summary>
internal enum CatalogAction
{
    AddColumn = 0,
    DropColumn = 1,
    RenameColumn = 2,
    WidenColumn = 3,
    RenameTable = 4,
    Truncate = 5,
    DropTable = 6,
    DropMaterializedView = 7,
    DropView = 8,
    CreateView = 9,
    ReplaceView = 10,
    ClusterBy = 11,
    Optimize = 12,
    RenameView = 13,
    RenameMaterializedView = 14,
    Redefine = 15,
    Comment = 16,
    SetTiming = 17,
    UndropTable = 18,
    UndropView = 19,
}

/// <summary>What happens if views read what is dropped. Plans store these numbers.</summary>
internal enum DropBehavior
{
    Warn = 0,
    Restrict = 1,
    Cascade = 2,
}
