using Pipeline.Jobs;

namespace Pipeline.Storage;

/// <summary>What a query can read.</summary>
/// <param name="Name">Its dataset, whose name starts with its schema unless that is <c>public</c>.</param>
/// <param name="Kind"><c>table</c>, <c>view</c> or <c>materialized view</c>.</param>
/// <param name="Columns">Its columns; none if it cannot be read.</param>
/// <param name="Bytes">The size of its files.</param>
/// <param name="Query">The query of a view.</param>
/// <param name="Fault">Why it cannot be read.</param>
internal sealed record CatalogTable(
    string Name, string Kind, IReadOnlyList<ResultColumn> Columns, long Bytes, string? Query = null, string? Fault = null)
{
    /// <summary>Its schema; <c>pg_temp</c> if it is temporary.</summary>
    public string Schema { get; init; } = "public";

    /// <summary>Its name within the schema.</summary>
    public string Table { get; init; } = Name;

    /// <summary>Its owner, such as <c>user:anna</c>; absent if it has none.</summary>
    public string? Owner { get; init; }

    /// <summary>Its comment.</summary>
    public string? Comment { get; init; }

    /// <summary>The columns that are NOT NULL, or have a default or a comment.</summary>
    public IReadOnlyList<CatalogColumn> Details { get; init; } = [];

    /// <summary>Its primary key and unique constraints.</summary>
    public IReadOnlyList<CatalogKey> Keys { get; init; } = [];

    /// <summary>Its CHECK constraints.</summary>
    public IReadOnlyList<CatalogCheck> Checks { get; init; } = [];

    /// <summary>The checks that each refresh of a materialized view must pass; absent if it has none.</summary>
    public IReadOnlyList<string>? RefreshChecks { get; init; }

    /// <summary>What the checks of its last checked write have found; absent if it has had none.</summary>
    public IReadOnlyList<CatalogCheckResult>? CheckResults { get; init; }

    /// <summary>The dataset behind each table that a view's definition names; absent for a table.</summary>
    public IReadOnlyDictionary<string, string>? Inputs { get; init; }

    /// <summary>True for a materialized view that a stream keeps current; otherwise absent.</summary>
    public bool? IsStreaming { get; init; }
}

/// <summary>What a table defines for a column, beside its type.</summary>
/// <param name="Name">The column.</param>
/// <param name="NotNull">Whether it rejects nulls.</param>
/// <param name="Default">The SQL of its default.</param>
/// <param name="Comment">Its comment.</param>
internal sealed record CatalogColumn(string Name, bool NotNull, string? Default = null, string? Comment = null);

/// <summary>A primary key or a unique constraint.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Columns">Its columns.</param>
/// <param name="IsPrimary">Whether it is the primary key.</param>
internal sealed record CatalogKey(string Name, IReadOnlyList<string> Columns, bool IsPrimary);

/// <summary>A CHECK constraint.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Condition">The SQL of its condition.</param>
/// <param name="Columns">The columns that it reads.</param>
internal sealed record CatalogCheck(string Name, string Condition, IReadOnlyList<string> Columns);

/// <summary>A namespace of tables and views.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Comment">Its comment.</param>
/// <param name="Owner">Its owner; absent if it has none.</param>
internal sealed record CatalogSchema(string Name, string? Comment = null, string? Owner = null);

/// <summary>The result of a check.</summary>
/// <param name="Check">The check, without its action.</param>
/// <param name="Action">What it does about violations: fail, warn or quarantine.</param>
/// <param name="Violations">The rows or keys that violate it.</param>
internal sealed record CatalogCheckResult(string Check, string Action, long Violations);
