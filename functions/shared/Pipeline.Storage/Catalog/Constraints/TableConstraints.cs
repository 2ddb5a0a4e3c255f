using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A named rule for the rows of a table.</summary>
/// <param name="Name">Its name, which is unique in the table.</param>
/// <param name="Columns">The columns that it reads.</param>
internal abstract record TableConstraint(string Name, IReadOnlyList<string> Columns)
{
    public bool Reads(string column) => Columns.Contains(column, StringComparer.OrdinalIgnoreCase);

    /// <summary>The constraint as CREATE TABLE has it, after its name.</summary>
    public abstract string ToSql();
}

/// <summary>PRIMARY KEY or UNIQUE: no two rows have the same values, unless one of those is null.</summary>
internal sealed record KeyConstraint(string Name, IReadOnlyList<string> Columns, bool IsPrimary) : TableConstraint(Name, Columns)
{
    public override string ToSql() => $"{(IsPrimary ? "PRIMARY KEY" : "UNIQUE")} ({string.Join(", ", Columns.Select(SqlText.Name))})";
}

/// <summary>CHECK: a condition is not false for any row.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Columns">The columns that it reads.</param>
/// <param name="Condition">The condition in DuckDB's dialect.</param>
/// <param name="Portable">Its <see cref="PortableCheck"/>; null if it has none.</param>
internal sealed record CheckConstraint(string Name, IReadOnlyList<string> Columns, string Condition, string? Portable = null)
    : TableConstraint(Name, Columns)
{
    /// <summary>The table property that has <see cref="Portable"/>.</summary>
    [JsonIgnore]
    public string Setting => TableConstraints.DeltaPrefix + Name.ToLowerInvariant();

    public override string ToSql() => $"CHECK ({Condition})";
}

/// <summary>FOREIGN KEY. No write checks it, and <see cref="ReferentialActions"/> rejects what would run its actions.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Columns">Its columns.</param>
/// <param name="References">The other table, its columns and the actions, as SQL.</param>
internal sealed record ForeignKeyConstraint(string Name, IReadOnlyList<string> Columns, string References) : TableConstraint(Name, Columns)
{
    public override string ToSql() =>
        $"FOREIGN KEY ({string.Join(", ", Columns.Select(SqlText.Name))}) REFERENCES {References} NOT ENFORCED";
}

/// <summary>
/// The keys and checks that statements have given a table. A check is also a Delta constraint if it can be. For the rest, the table has a
/// writer feature that no other engine knows: they read the table, but do not write what they could not check.
/// </summary>
internal sealed record TableConstraints(IReadOnlyList<KeyConstraint> Keys, IReadOnlyList<CheckConstraint> Checks)
{
    /// <summary>The table property.</summary>
    public const string Setting = "pipeline.constraints";

    /// <summary>The writer feature.</summary>
    public const string Feature = "pipelineConstraints";

    /// <summary>How the properties of Delta's constraints start.</summary>
    public const string DeltaPrefix = "delta.constraints.";

    private const int VersionWithChecks = 3;
    private const int VersionWithFeatures = 7;
    private const string ChecksFeature = "checkConstraints";

    private static readonly string[] s_ofVersionWithChecks = ["appendOnly", "invariants", ChecksFeature];

    private static readonly JsonSerializerOptions s_json = new(JsonSerializerOptions.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    public static TableConstraints None { get; } = new([], []);

    /// <summary>Null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ForeignKeyConstraint>? ForeignKeys { get; init => field = value is [] ? null : value; }

    [JsonIgnore]
    public IEnumerable<TableConstraint> Enforced => Keys.Concat<TableConstraint>(Checks);

    [JsonIgnore]
    public IEnumerable<TableConstraint> All => Enforced.Concat(ForeignKeys ?? []);

    /// <summary>Those that other engines cannot enforce.</summary>
    [JsonIgnore]
    public IEnumerable<TableConstraint> Exclusive => Enforced.Where(constraint => constraint is not CheckConstraint { Portable: not null });

    /// <summary>Those of a table, without the checks that another engine has dropped or replaced.</summary>
    /// <exception cref="DeltaException">The property is corrupt.</exception>
    public static TableConstraints Of(DeltaSnapshot? table)
    {
        if (table?.Metadata.Configuration is not { } settings || settings.GetValueOrDefault(Setting) is not { } json) return None;
        var stored = Parse(json) ?? throw new DeltaException(
            table.Dataset, $"its property {Setting} is corrupt", "Copy its rows with CREATE TABLE … AS, and drop it.");
        return stored.Without(own =>
            own is CheckConstraint { Portable: { } sql } check && settings.GetValueOrDefault(check.Setting) != sql);
    }

    public TableConstraints Without(Func<TableConstraint, bool> isDropped) =>
        new([.. Keys.Where(key => !isDropped(key))], [.. Checks.Where(check => !isDropped(check))])
        {
            ForeignKeys = ForeignKeys?.Where(key => !isDropped(key)).ToList(),
        };

    /// <summary>Those that an earlier state of the table did not have.</summary>
    public TableConstraints Except(TableConstraints earlier)
    {
        var known = earlier.All.Select(constraint => constraint.ToSql()).ToHashSet();
        return Without(constraint => known.Contains(constraint.ToSql()));
    }

    /// <summary>Records them in the settings of a table, in place of those that it had.</summary>
    public void Record(DeltaSnapshot? before, Dictionary<string, string?> settings)
    {
        foreach (var check in Of(before).Checks) settings.Remove(check.Setting);
        foreach (var check in Checks.Where(check => check.Portable is not null)) settings[check.Setting] = check.Portable;
        if (All.Any()) settings[Setting] = JsonSerializer.Serialize(this, s_json);
        else settings.Remove(Setting);
    }

    /// <summary>Whether a table may get the <see cref="Feature"/>, which locks out every other writer.</summary>
    public static bool MayBeExclusive(DeltaSnapshot table) => TableRules.IsMaintained(table)
        && (table.Protocol.MinWriterVersion is <= VersionWithChecks or VersionWithFeatures || ColumnMapping.IsDroppable(table));

    /// <summary>The protocol of a table that has them. Other engines cannot enforce that a table is closed either.</summary>
    public DeltaProtocol Require(DeltaProtocol protocol, bool isClosed = false)
    {
        var isExclusive = isClosed || Exclusive.Any();
        if (protocol.WriterFeatures is null && !isExclusive)
            return Checks.Count == 0 ? protocol
                : protocol with { MinWriterVersion = Math.Max(protocol.MinWriterVersion, VersionWithChecks) };
        var features = (protocol.WriterFeatures ?? s_ofVersionWithChecks).ToHashSet();
        if (Checks.Count > 0) features.Add(ChecksFeature);
        if (isExclusive) features.Add(Feature);
        else features.Remove(Feature);
        return features.SetEquals(protocol.WriterFeatures ?? []) ? protocol
            : protocol with { MinWriterVersion = VersionWithFeatures, WriterFeatures = [.. features] };
    }

    private static TableConstraints? Parse(string json)
    {
        var stored = ForeignJson.TryParse<TableConstraints>(json, s_json);
        return stored?.All.All(own => own is not (null or KeyConstraint { Columns: [] }) && !own.Columns.Contains(null)) == true
            ? stored : null;
    }
}
