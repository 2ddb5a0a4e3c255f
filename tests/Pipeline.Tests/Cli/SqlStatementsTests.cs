using Pipeline.Embedded.Cli.Prompting;

namespace Pipeline.Tests.Cli;

public class SqlStatementsTests
{
    [Theory]
    [InlineData("select 1; select 2", "select 1", " select 2")]
    [InlineData("select ';', 'it''s;'; x", "select ';', 'it''s;'", " x")]
    [InlineData("select \"a;b\" from t;", "select \"a;b\" from t", "")]
    [InlineData("select 1 -- no; not yet\n, 2;", "select 1 -- no; not yet\n, 2", "")]
    [InlineData("select /* ; */ 1; ; -- done;\n;", "select /* ; */ 1", "")]
    [InlineData("select $$a;b$$, $x$;$$;$x$, $day;", "select $$a;b$$, $x$;$$;$x$, $day", "")]
    [InlineData("select 'open; ", null, "select 'open; ")]
    [InlineData("/* select 1 /* x */; delete from t; */", null, "/* select 1 /* x */; delete from t; */")]
    [InlineData("/* a /* b */; delete from t;\n", null, "/* a /* b */; delete from t;\n")]
    [InlineData("/* a /* b */ c */; select 1;", "select 1", "")]
    [InlineData(@"select E'\'; delete from t; --';", @"select E'\'; delete from t; --'", "")]
    [InlineData("select $a1$; delete from t;$a1$;", "select $a1$; delete from t;$a1$", "")]
    [InlineData("select a$b$; x", "select a$b$", " x")]
    [InlineData("select 1 -- a\r; x", "select 1 -- a", " x")]
    public void Take_SemicolonsInTextsNamesAndComments_EndNothing(string sql, string? statement, string rest)
    {
        Assert.Equal(statement is null ? [] : [statement], SqlStatements.Take(sql, out var left));
        Assert.Equal(rest, left);
    }

    [Theory]
    [InlineData("select 1; from 'sa", 15)]
    [InlineData("from \"my da", 5)]
    [InlineData("from 'sales.csv' ", -1)]
    [InlineData("select 1 -- it's", -1)]
    [InlineData("select /* /* */ it's", -1)]
    [InlineData(@"select e'a\'", 8)]
    [InlineData("select $$it's", -1)]
    public void OpenQuote_AtTheEnd_IsWhereItBegins(string sql, int expected) => Assert.Equal(expected, SqlStatements.OpenQuote(sql));

    [Theory]
    [InlineData("select 1", false)]
    [InlineData("select 1;", true)]
    [InlineData("select 1; -- all", true)]
    [InlineData("select 1; select 2", false)]
    [InlineData(".tables", true)]
    [InlineData("", true)]
    [InlineData("select 1; /* a /* b */", false)]
    [InlineData("select 1; /* a /* b */ */", true)]
    public void IsComplete_TypedText_WaitsForItsSemicolon(string text, bool expected) => Assert.Equal(expected, SqlPrompt.IsComplete(text));
}
