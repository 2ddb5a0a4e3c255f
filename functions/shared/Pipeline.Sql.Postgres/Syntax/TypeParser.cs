using System.Globalization;

namespace Pipeline.Sql.Postgres;

/// <summary>Parses the names of types.</summary>
internal static class TypeParser
{
    private const int RealPrecisionBits = 24;

    public static TypeName Parse(TokenCursor tokens)
    {
        var start = tokens.Index;
        var type = tokens.Symbol(1) == "." && !tokens.At("pg_catalog") ? ParseQualified(tokens) : ParseScalar(tokens);
        if (type.Name == "interval" && tokens.Symbol() is "year" or "month" or "day" or "hour" or "minute" or "second")
            throw Errors.Unsupported("An interval type with fields", "Use interval and date_trunc().");
        var dimensions = tokens.Accept("array") && !tokens.At("[") ? 1 : 0;
        for (; tokens.At("["); dimensions++) tokens.Skip();
        if (dimensions > Nesting.MaxDepth) throw SqlNesting.TooDeep();
        type = type with { Dimensions = dimensions };
        tokens.Types[start] = (type, tokens.Index);
        return type;
    }

    public static TypeName ParseScalar(TokenCursor tokens)
    {
        tokens.Accept("pg_catalog .");
        var start = tokens.Index;
        var name = ReadName(tokens);
        List<int> modifiers = [];
        if (tokens.At("(") && name is "struct" or "map" or "union" or "enum" or "row") tokens.Skip();
        else if (tokens.At("(")) modifiers = tokens.ListInParentheses(() => ReadModifier(tokens));
        if (name is "timestamp" or "time" && tokens.AcceptAny("with time zone", "without time zone") == "with time zone") name += "tz";
        var sql = tokens.Text(start, tokens.Index);
        return name switch
        {
            "float" => new TypeName(modifiers is [<= RealPrecisionBits] ? "float4" : "float8", [], sql),
            "character" => new TypeName("bpchar", modifiers is [] ? [1] : modifiers, sql),
            _ => new TypeName(name, modifiers, sql),
        };
    }

    private static TypeName ParseQualified(TokenCursor tokens)
    {
        var start = tokens.Index;
        var schema = tokens.Name();
        tokens.Expect(".");
        return new TypeName(tokens.Name(), [], tokens.Text(start, tokens.Index)) { Schema = schema };
    }

    private static string ReadName(TokenCursor tokens)
    {
        if (tokens.Peek().Kind == TokenKind.QuotedName) return tokens.Name();
        if (tokens.Accept("double precision")) return "float8";
        return tokens.Name() switch
        {
            "character" or "char" or "nchar" => tokens.Accept("varying") ? "varchar" : "character",
            "smallint" => "int2",
            "int" or "integer" => "int4",
            "bigint" => "int8",
            "real" => "float4",
            "decimal" or "dec" => "numeric",
            "boolean" => "bool",
            var other => other,
        };
    }

    private static int ReadModifier(TokenCursor tokens)
    {
        if (!int.TryParse(tokens.Peek().Text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            throw tokens.Unexpected("a length, precision or scale of 0 or more");
        tokens.Next();
        return number;
    }
}
