namespace Pipeline.Sql;

/// <summary>Parses column definitions and constraints, in CREATE TABLE and ALTER TABLE alike.</summary>
internal sealed class ColumnParser(SqlTokens tokens)
{
    private static readonly string[] s_tableConstraints = ["CONSTRAINT", "PRIMARY KEY", "UNIQUE", "CHECK", "FOREIGN KEY", "EXCLUDE USING"];
    private static readonly string[] s_identities = ["IDENTITY", "AUTO_INCREMENT", "AUTOINCREMENT"];

    private static readonly string[] s_unsupportedOptions =
        ["DEFERRABLE", "INITIALLY DEFERRED", "NOT VALID", "NOT ENFORCED", "NULLS NOT DISTINCT", "USING INDEX"];

    private static readonly string[] s_foreignKeyOptions =
    [
        "ON DELETE", "ON UPDATE", "MATCH SIMPLE", "MATCH FULL", "DEFERRABLE", "NOT DEFERRABLE", "INITIALLY DEFERRED", "INITIALLY IMMEDIATE",
        "NOT VALID", "NOT ENFORCED",
    ];

    private static readonly string[] s_referentialActions = ["NO ACTION", "RESTRICT", "CASCADE", "SET NULL", "SET DEFAULT"];

    private static readonly string[] s_options =
    [
        ",", "NOT NULL", "DEFAULT", "REFERENCES", "COMMENT", "GENERATED", "AS", "COLLATE", "USING", .. s_tableConstraints, .. s_identities,
    ];

    private readonly Dictionary<string, string> _columns = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The constraints, defaults and comments that were read.</summary>
    public List<TableEdit> Edits { get; } = [];

    /// <summary>A query without rows that has the columns that were read.</summary>
    public string Query => _columns.Count == 0 ? throw tokens.Error("A table needs at least one column.")
        : $"SELECT {string.Join(", ", _columns.Select(c => $"CAST(NULL AS {c.Value}) AS {SqlText.Name(c.Key)}"))} WHERE false";

    /// <summary>Whether a constraint of the table comes next, and not a column.</summary>
    public bool IsAtConstraint => s_tableConstraints.Any(tokens.At);

    /// <summary>Reads the parentheses of CREATE TABLE.</summary>
    public void ReadElements()
    {
        tokens.Expect("(");
        do
        {
            if (tokens.At("LIKE")) throw tokens.Unsupported("CREATE TABLE … LIKE", "Copy the definition that SHOW CREATE TABLE returns.");
            if (IsAtConstraint) ReadConstraint();
            else ReadColumn();
        }
        while (tokens.Accept(",") && !tokens.At(")"));
        tokens.Expect(")");
    }

    /// <summary>Reads the definition of a column, and returns its name.</summary>
    public string ReadColumn()
    {
        var column = tokens.ColumnName();
        ReadType(column);
        while (!tokens.AtEnd && tokens.Peek() is not ("," or ")" or ";")) ReadOption(column);
        return column;
    }

    public void ReadType(string column)
    {
        RejectGenerated();
        if (_columns.ContainsKey(column)) throw tokens.Error($"The column '{column}' is defined twice.", ErrorCodes.DuplicateColumn);
        var type = tokens.Until("a type", ["NULL", PostgresType.Keywords, .. s_options]);
        var serial = IdentityColumn.TypeOfSerial(type.Text.ToUpperInvariant());
        _columns[column] = serial ?? type.ToString();
        if (serial is not null) Edits.Add(new SetIdentity(column, IsAlways: false));
        if (tokens.Accept(PostgresType.Keywords)) Edits.Add(SetPostgresType.Parse(column, tokens));
    }

    /// <summary>Reads what follows GENERATED.</summary>
    public void ReadIdentity(string column)
    {
        var isAlways = tokens.Accept("ALWAYS");
        tokens.Expect(isAlways ? "AS IDENTITY" : "BY DEFAULT AS IDENTITY");
        Edits.Add(new SetIdentity(column, isAlways));
        if (!tokens.Accept("(")) return;
        IdentityColumn.ReadOptions(tokens);
        tokens.Expect(")");
    }

    public void ReadDefault(string column)
    {
        if (tokens.Accept("NEXTVAL ("))
        {
            Edits.Add(new SetDefault(column, IdentityColumn.DefaultOf(tokens.Name("a sequence"))));
            tokens.Accept(": : REGCLASS");
            tokens.Expect(")");
            return;
        }

        var value = tokens.Until("a default value", tokens.At("NULL") ? s_options : ["NULL", .. s_options]).Text;
        IdentityFunctions.EnsureNoneIn(value);
        Edits.Add(new SetDefault(column, SqlNames.Same(value, "NULL") ? null : value));
    }

    /// <summary>Reads a constraint of the table.</summary>
    public void ReadConstraint() => ReadConstraint(ConstraintName(), column: null);

    private void ReadOption(string column)
    {
        var name = ConstraintName();
        RejectGenerated();
        if (tokens.At("COLLATE")) throw tokens.Unsupported("COLLATE for a column", "Remove it, and write COLLATE in queries.");
        if (tokens.Accept("NOT NULL")) Edits.Add(new SetNotNull(column, IsNotNull: true));
        else if (tokens.Accept("DEFAULT")) ReadDefault(column);
        else if (tokens.Accept("GENERATED")) ReadIdentity(column);
        else if (tokens.Accept("COMMENT")) Edits.Add(new SetComment(column, CommentParser.Text(tokens)));
        else if (!tokens.Accept("NULL")) ReadConstraint(name, column);
    }

    private void ReadConstraint(string? name, string? column)
    {
        if (tokens.At("REFERENCES") || tokens.At("FOREIGN KEY"))
        {
            ReadForeignKey(name, column);
            return;
        }

        if (tokens.At("EXCLUDE")) throw tokens.Unsupported("An exclusion constraint", "Use UNIQUE, or a check step in a workflow.");
        if (tokens.Accept("CHECK"))
        {
            tokens.Expect("(");
            var condition = tokens.Until("a condition").Text;
            IdentityFunctions.EnsureNoneIn(condition);
            Edits.Add(new AddCheck(name, condition));
            tokens.Expect(")");
        }
        else
        {
            var isPrimary = tokens.Accept("PRIMARY KEY");
            if (!isPrimary && !tokens.Accept("UNIQUE")) throw tokens.Unexpected("NOT NULL, DEFAULT, CHECK, PRIMARY KEY or UNIQUE");
            tokens.Accept("NULLS DISTINCT");
            RejectOptions();
            Edits.Add(new AddKey(name, column is null ? tokens.List(tokens.ColumnName) : [column], isPrimary));
        }

        tokens.Accept("NOT DEFERRABLE");
        tokens.Accept("INITIALLY IMMEDIATE");
        RejectOptions();
    }

    private void ReadForeignKey(string? name, string? column)
    {
        if (column is null) tokens.Expect("FOREIGN KEY");
        var columns = column is null ? tokens.List(tokens.ColumnName) : [column];
        tokens.Expect("REFERENCES");
        // It is no table of the statement: nothing reads it.
        var references = SqlText.Name(tokens.Name("a table"));
        while (tokens.Accept(".")) references += $".{SqlText.Name(tokens.Name("a table"))}";
        if (tokens.At("("))
        {
            var others = tokens.List(tokens.ColumnName);
            if (others.Count != columns.Count) throw tokens.Error("A foreign key must reference as many columns as it has.");
            references += $" ({string.Join(", ", others.Select(SqlText.Name))})";
        }

        while (Array.Find(s_foreignKeyOptions, tokens.Accept) is { } option)
        {
            if (!option.StartsWith("ON ", StringComparison.Ordinal)) continue;
            references += $" {option} {Array.Find(s_referentialActions, tokens.Accept) ?? throw tokens.Unexpected("an action")}";
        }

        Edits.Add(new AddForeignKey(name, columns, references));
    }

    private string? ConstraintName() => tokens.Accept("CONSTRAINT") ? tokens.Name("the constraint's name") : null;

    private void RejectOptions()
    {
        if (Array.Find(s_unsupportedOptions, tokens.At) is { } option)
            throw tokens.Unsupported(option, "A constraint holds for all rows after each statement, and nulls pass it. Remove the option.");
    }

    private void RejectGenerated()
    {
        if (tokens.At("GENERATED ALWAYS AS (") || tokens.At("AS"))
            throw tokens.Unsupported("A generated column", "Compute it in a view, or when you insert the rows.");
        if (s_identities.Any(tokens.At)) throw tokens.Unsupported(tokens.Peek(), "Write GENERATED BY DEFAULT AS IDENTITY.");
    }
}
