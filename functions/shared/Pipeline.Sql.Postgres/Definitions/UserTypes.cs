namespace Pipeline.Sql.Postgres;

/// <summary>
/// Domains and enums. A column gets the base type and the constraints of its domain, or the labels of its enum and a check of them.
/// </summary>
internal sealed class UserTypes(ISqlCatalog catalog, PostgresTranslator translator)
{
    private const string Enum = "enum";
    private const string Value = "value";

    /// <summary>Translates a statement that creates or drops one; null for other SQL.</summary>
    public async Task<Translation?> TranslateAsync(TokenCursor tokens, CancellationToken ct)
    {
        if (tokens.AcceptAny("create domain", "create type", "drop domain", "drop type") is not { } command) return null;
        var drops = command.StartsWith("drop", StringComparison.Ordinal);
        var mayBeMissing = drops && tokens.Accept("if exists");
        var name = new QueryParser(tokens).From.ParseTableName().Parts;
        var (schema, known) = await catalog.FindTypeAsync(name, ct);
        var statement = new TypeStatement(schema, name[^1], null);
        if (drops)
        {
            if (known is null && !mayBeMissing) throw Errors.Invalid($"There is no type \"{name[^1]}\".", ErrorCodes.UnknownObject);
            tokens.Reject("cascade", "Drop the columns of that type yourself.");
            tokens.Accept("restrict");
            tokens.ExpectEnd();
            return new Translation(statement.ToSql(), [], [], known is null ? [] : ["Columns of that type stay as they are."]);
        }

        if (known is not null) throw Errors.Invalid($"The type \"{name[^1]}\" already exists. Drop it first.");
        var definition = command == "create type" ? ReadEnum(tokens) : await ReadDomainAsync(tokens, ct);
        return new Translation((statement with { Definition = definition }).ToSql(), [], [], []);
    }

    /// <summary>A table's definition without them, in PostgreSQL's dialect; null if it has none.</summary>
    public async Task<string?> ExpandAsync(TokenCursor tokens, StatementScanner statement, CancellationToken ct)
    {
        var columns = statement.Parts.OfType<ColumnTypePart>().ToDictionary(part => part.Start, part => part.Column);
        var (pieces, next) = (new List<string>(), 0);
        foreach (var (start, (type, end)) in tokens.Types.OrderBy(one => one.Key))
        {
            if (await FindAsync(type, ct) is not { } definition) continue;
            var column = columns.GetValueOrDefault(start);
            pieces.AddRange(tokens.Text(next, start), column is null ? BaseTypeOf(definition) : ForColumn(definition, column));
            next = end;
        }

        return next == 0 ? null : string.Join(' ', pieces.Append(tokens.Text(next, tokens.Count)));
    }

    private static bool IsEnum(string definition) => definition.StartsWith($"{Enum} (", StringComparison.Ordinal);

    private static string ReadEnum(TokenCursor tokens)
    {
        if (!tokens.Accept($"as {Enum}")) throw Errors.Unsupported("CREATE TYPE other than AS ENUM", "Use a domain, or several columns.");
        var labels = tokens.ListInParentheses(() =>
            tokens.Peek().Kind == TokenKind.String ? tokens.Next().Sql : throw tokens.Unexpected("a label in single quotes"));
        tokens.ExpectEnd();
        return $"{Enum} ({string.Join(", ", labels)})";
    }

    private static string BaseTypeOf(string definition)
    {
        if (IsEnum(definition)) return "text";
        var tokens = new TokenCursor(definition);
        TypeParser.Parse(tokens);
        return tokens.Text(0, tokens.Index);
    }

    private static string ForColumn(string definition, string column)
    {
        if (IsEnum(definition)) return $"{definition} check ({SqlText.Name(column)} in {definition[Enum.Length..]})";
        var tokens = new TokenCursor(definition);
        var words = new List<string>();
        while (!tokens.AtEnd)
        {
            // Two columns of one table may have the domain.
            if (tokens.Accept("constraint")) tokens.Name();
            words.Add(tokens.Accept(Value) ? SqlText.Name(column) : tokens.Next().Sql);
        }

        return string.Join(' ', words);
    }

    private async Task<string> ReadDomainAsync(TokenCursor tokens, CancellationToken ct)
    {
        SqlNesting.EnsureStack();
        tokens.Accept("as");
        var definition = tokens.Text(tokens.Index, tokens.Count);
        if (await FindAsync(TypeParser.Parse(tokens), ct) is not null)
            throw Errors.Unsupported("A domain over a domain or an enum", "Name the base type, and repeat the constraints.");
        while (!tokens.AtEnd && tokens.Symbol() is not ("," or ")")) tokens.Skip();
        tokens.ExpectEnd();
        // Rejects what no column could have.
        StatementParser.Parse((await translator.TranslateAsync($"create table t ({Value} {definition})", ct)).Sql);
        return definition;
    }

    private async Task<string?> FindAsync(TypeName type, CancellationToken ct)
    {
        if (!DeclaredTypes.MayBeUserDefined(type)) return null;
        var (_, definition) = await catalog.FindTypeAsync(type.Schema is null ? [type.Name] : [type.Schema, type.Name], ct);
        return definition is null || type.Dimensions == 0 ? definition
            : throw Errors.Unsupported("An array of a domain or an enum", "Use an array of its base type, or of text.");
    }
}
