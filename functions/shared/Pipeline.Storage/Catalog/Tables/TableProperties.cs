using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What <c>SET TBLPROPERTIES</c> takes beside load options: the retention, and whether the table is closed.</summary>
internal static class TableProperties
{
    private static readonly string[] s_ofRetention = [TableRetention.OfFiles, TableRetention.OfLog];

    /// <summary>Their names, for an error.</summary>
    public static string Names => string.Join(", ", s_ofRetention.Prepend(ClosedTable.Setting));

    /// <summary>Checks a property, and returns the value to store; null if the property is removed.</summary>
    /// <exception cref="StorageException">The property or its value is not valid.</exception>
    public static string? Normalize(SetOption option)
    {
        if (option.Name == SetOption.Closed)
        {
            return option.Value?.ToLowerInvariant() switch
            {
                "true" => "true",
                "false" or null => null,
                _ => throw Invalid(ClosedTable.Setting, "Use 'true' or 'false'."),
            };
        }

        var name = Array.Find(s_ofRetention, known => SqlNames.Same(known, option.Name))
            ?? throw new StorageException($"The table property '{option.Name}' is not supported. The properties are {Names}.")
            {
                Code = ErrorCodes.NotSupported,
            };
        if (option.Value is null) return null;
        return TableRetention.Normalize(option.Value)
            ?? throw Invalid(name, "Use a number of hours, days or weeks, up to 100 years, such as 'interval 400 days'.");
    }

    /// <summary>Records changed properties and load options, which have the names of <see cref="SetOption"/>.</summary>
    public static void Record(IReadOnlyDictionary<string, string?>? changes, Dictionary<string, string?> properties)
    {
        foreach (var (option, value) in changes?.AsEnumerable() ?? [])
        {
            var name = option == SetOption.Closed ? ClosedTable.Setting
                : Array.Find(s_ofRetention, known => SqlNames.Same(known, option)) ?? SetOption.LoadPrefix + option;
            if (value is null) properties.Remove(name);
            else properties[name] = value;
        }
    }

    /// <summary>The clause of CREATE TABLE with a table's retention; empty if the table has none of its own.</summary>
    public static string RetentionClause(DeltaSnapshot? table)
    {
        var set = from name in s_ofRetention
                  let value = table?.Metadata.Configuration.GetValueOrDefault(name)
                  where value is not null
                  select $"{SqlText.Literal(name)} = {SqlText.Literal(value)}";
        return string.Join(", ", set) is { Length: > 0 } list ? $" TBLPROPERTIES ({list})" : "";
    }

    private static StorageException Invalid(string name, string remedy) =>
        new($"The value of the table property '{name}' is not valid. {remedy}") { Code = ErrorCodes.InvalidQuery };
}
