using System.Text;
using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>A statement as tokens that can be replaced. Blanks and comments stay, so positions in errors are nearly right.</summary>
internal sealed class SqlTokenList(List<(string Gap, string Text)> tokens)
{
    // What a token takes beside its characters.
    private const int TokenBytes = 48;

    public int Count => tokens.Count;

    /// <summary>About its bytes in memory.</summary>
    public long Size => tokens.Sum(token => TokenBytes + (2L * (token.Gap.Length + token.Text.Length)));

    /// <summary>A token; empty outside the statement, and where one was removed.</summary>
    public string this[int index]
    {
        get => index >= 0 && index < tokens.Count ? tokens[index].Text : "";
        set => tokens[index] = (tokens[index].Gap, value);
    }

    /// <summary>The statements of a text, without the empty ones.</summary>
    public static List<SqlTokenList> Split(string sql)
    {
        var (statements, current, at) = (new List<SqlTokenList>(), new List<(string, string)>(), 0);
        foreach (var (start, end) in SqlTokens.Spans(sql))
        {
            if (sql[start] != ';') current.Add((sql[at..start], sql[start..end]));
            else EndStatement();
            at = end;
        }

        EndStatement();
        return statements;

        void EndStatement()
        {
            if (current.Count > 0) statements.Add(new SqlTokenList([.. current]));
            current.Clear();
        }
    }

    /// <summary>A name as PostgreSQL prints it.</summary>
    public static string QuoteIfNeeded(string name) =>
        name is [not (>= '0' and <= '9'), ..] && name.All(c => c is '_' or (>= 'a' and <= 'z') or (>= '0' and <= '9'))
            ? name : SqlText.Name(name);

    /// <summary>A copy of the tokens from one up to another.</summary>
    public SqlTokenList Slice(int start, int end) => new(tokens[start..end]);

    /// <summary>A token in upper case.</summary>
    public string Word(int index) => this[index].ToUpperInvariant();

    /// <summary>A name or a string as PostgreSQL reads it: without its quotes, or else in lower case.</summary>
    public string Name(int index) => this[index].Trim() is ['"' or '\'', .. var inner, var quote]
        ? inner.Replace($"{quote}{quote}", $"{quote}", StringComparison.Ordinal) : this[index].ToLowerInvariant();

    /// <summary>Whether a token is a plain string.</summary>
    public bool IsString(int index) => this[index].Trim() is ['\'', .., '\''];

    /// <summary>Whether <c>::</c> starts at a token.</summary>
    public bool IsCast(int index) => this[index] == ":" && this[index + 1] == ":";

    /// <summary>Whether some words follow each other anywhere.</summary>
    public bool Has(params string[] words) => Enumerable.Range(0, Count)
        .Where(i => SqlNames.Same(this[i], words[0])).Any(i => words.Index().All(word => Word(i + word.Index) == word.Item));

    /// <summary>The parenthesis that closes one; -1 if there is none.</summary>
    public int Closing(int open)
    {
        for (int i = open, depth = 0; i < Count; i++)
        {
            depth += this[i] switch { "(" => 1, ")" => -1, _ => 0 };
            if (depth == 0) return i;
        }

        return -1;
    }

    /// <summary>Empties some tokens.</summary>
    public void Remove(int index, int count)
    {
        for (var i = index; i < Math.Min(Count, index + count); i++) this[i] = "";
    }

    /// <summary>A copy without the emptied tokens.</summary>
    public SqlTokenList Compact()
    {
        var (kept, gap) = (new List<(string, string)>(), new StringBuilder());
        foreach (var token in tokens)
        {
            gap.Append(token.Gap);
            if (token.Text.Length == 0) continue;
            kept.Add((gap.ToString(), token.Text));
            gap.Clear();
        }

        return new SqlTokenList(kept);
    }

    public override string ToString() => string.Concat(tokens.Select(token => token.Gap + token.Text));
}
