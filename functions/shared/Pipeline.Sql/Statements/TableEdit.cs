using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>A change to the constraints, defaults or comments of a table, as CREATE TABLE, ALTER TABLE or COMMENT ON writes it.</summary>
[JsonDerivedType(typeof(AddKey), "addKey")]
[JsonDerivedType(typeof(AddCheck), "addCheck")]
[JsonDerivedType(typeof(AddForeignKey), "addForeignKey")]
[JsonDerivedType(typeof(DropConstraint), "dropConstraint")]
[JsonDerivedType(typeof(SetNotNull), "setNotNull")]
[JsonDerivedType(typeof(SetDefault), "setDefault")]
[JsonDerivedType(typeof(SetIdentity), "setIdentity")]
[JsonDerivedType(typeof(SetPostgresType), "setPostgresType")]
[JsonDerivedType(typeof(SetComment), "setComment")]
[JsonDerivedType(typeof(SetOption), "setOption")]
internal abstract record TableEdit;

/// <summary>PRIMARY KEY, UNIQUE or a unique index.</summary>
/// <param name="Name">The constraint's name; null for a generated one.</param>
/// <param name="Columns">Its columns.</param>
/// <param name="IsPrimary">Whether it is the primary key.</param>
/// <param name="IfNotExists">Whether it does nothing if the name is taken.</param>
internal sealed record AddKey(string? Name, IReadOnlyList<string> Columns, bool IsPrimary, bool IfNotExists = false) : TableEdit;

/// <summary>CHECK.</summary>
/// <param name="Name">The constraint's name; null for a generated one.</param>
/// <param name="Condition">What must not be false for any row.</param>
internal sealed record AddCheck(string? Name, string Condition) : TableEdit;

/// <summary>FOREIGN KEY or REFERENCES.</summary>
/// <param name="Name">The constraint's name; null for a generated one.</param>
/// <param name="Columns">Its columns.</param>
/// <param name="References">The other table, its columns and the actions, as SQL.</param>
internal sealed record AddForeignKey(string? Name, IReadOnlyList<string> Columns, string References) : TableEdit;

/// <summary>DROP CONSTRAINT.</summary>
internal sealed record DropConstraint(string Name, bool IfExists) : TableEdit;

/// <summary>SET or DROP NOT NULL.</summary>
internal sealed record SetNotNull(string Column, bool IsNotNull) : TableEdit;

/// <summary>SET DEFAULT, or DROP DEFAULT if the value is null.</summary>
internal sealed record SetDefault(string Column, string? Value) : TableEdit;

/// <summary>GENERATED … AS IDENTITY, or a type such as SERIAL.</summary>
internal sealed record SetIdentity(string Column, bool IsAlways) : TableEdit;

/// <summary>Gives a column a <see cref="PostgresType"/>, or with null removes it.</summary>
internal sealed record SetPostgresType(string Column, string? Type) : TableEdit
{
    /// <summary>Parses the type, which is a string.</summary>
    public static SetPostgresType Parse(string column, SqlTokens tokens) =>
        CommentParser.Text(tokens) is var text && PostgresType.Parse(text) is not null ? new(column, text)
            : throw tokens.Error("Write the type as SHOW CREATE TABLE does, such as 'char(5)'.");
}

/// <summary>An option of <c>SET (…)</c>, <c>WITH (…)</c> or <c>TBLPROPERTIES (…)</c>. A null value removes the option.</summary>
internal sealed record SetOption(string Name, string? Value) : TableEdit
{
    /// <summary>The option that closes a table.</summary>
    public const string Closed = "closed";

    /// <summary>What the table properties of load options begin with.</summary>
    public const string LoadPrefix = "pipeline.load.";

    /// <summary>Parses <c>name = 'value'</c>.</summary>
    public static SetOption Parse(SqlTokens tokens)
    {
        var option = ParseName(tokens);
        tokens.Expect("=");
        var isString = tokens.Peek().StartsWith('\'');
        return option with { Value = isString ? tokens.Name("a value") : tokens.Until("a value", ",").Text };
    }

    /// <summary>Parses the name of an option, or the name of the table property that stores the option.</summary>
    public static SetOption ParseName(SqlTokens tokens)
    {
        var name = tokens.Name("an option");
        while (tokens.Accept(".")) name += $".{tokens.Name("an option")}";
        name = name.ToLowerInvariant();
        if (name.StartsWith(LoadPrefix, StringComparison.Ordinal)) name = name[LoadPrefix.Length..];
        return new(name == $"pipeline.{Closed}" ? Closed : name, null);
    }

    /// <summary>Whether it concerns the table itself, and not how files are loaded.</summary>
    public bool IsProperty() => Name == Closed || (Name.StartsWith("delta.", StringComparison.Ordinal) && !Name.Contains('/'));
}

/// <summary>COMMENT ON.</summary>
/// <param name="Column">The column; null for the table.</param>
/// <param name="Text">The comment; null removes it.</param>
internal sealed record SetComment(string? Column, string? Text) : TableEdit;
