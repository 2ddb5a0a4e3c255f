using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>What a user may do with an object. Each includes those before it.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Privilege>))]
internal enum Privilege
{
    None,
    Select,
    Modify,
    All,
}

/// <summary>The kinds of object that have grants. A view counts as a table.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<SecurableType>))]
internal enum SecurableType
{
    Table,
    Schema,
    Model,
    Connection,
}

/// <summary>An object that has grants.</summary>
internal sealed record Securable(SecurableType Type, string Name)
{
    public string ToSql() => $"{Type.ToString().ToUpperInvariant()} {SqlText.Name(Name)}";

    /// <summary>How messages call it.</summary>
    public override string ToString() => Type == SecurableType.Table ? $"'{Name}'" : $"{Type.ToString().ToLowerInvariant()} '{Name}'";
}

/// <summary><c>GRANT</c>, <c>REVOKE</c> or <c>ALTER … OWNER TO</c>.</summary>
/// <param name="Operation">One of the constants.</param>
/// <param name="On">The object.</param>
/// <param name="Privileges">What is granted or revoked.</param>
/// <param name="Principals">The users and groups as they are written, with or without their kind.</param>
internal sealed record AccessStatement(
    string Operation, Securable On, IReadOnlyList<Privilege> Privileges, IReadOnlyList<string> Principals) : UntargetedStatement(Operation)
{
    public const string Grant = "GRANT";
    public const string Revoke = "REVOKE";
    public const string SetOwner = "ALTER OWNER";

    public static string WordOf(Privilege privilege) => privilege.ToString().ToUpperInvariant();

    public string ToSql()
    {
        var privileges = string.Join(", ", Privileges.Select(WordOf));
        var principals = string.Join(", ", Principals.Select(SqlText.Name));
        return Operation switch
        {
            Grant => $"GRANT {privileges} ON {On.ToSql()} TO {principals}",
            Revoke => $"REVOKE {privileges} ON {On.ToSql()} FROM {principals}",
            _ => $"ALTER {On.ToSql()} OWNER TO {principals}",
        };
    }
}

/// <summary><c>SHOW GRANTS</c>: a query.</summary>
/// <param name="On">The object; null for all.</param>
/// <param name="To">The user or group; null for all.</param>
internal sealed record ShowGrants(Securable? On, string? To) : SqlStatement;
