using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>Rejects a condition that compares a pseudonymised column with a real value, which no stored row has.</summary>
/// <param name="statement">The statement that has the conditions.</param>
/// <param name="pseudonymised">Those columns of its target.</param>
/// <param name="parameters">The constants of its parameters, by name.</param>
internal sealed partial class PseudonymConditions(
    MergeStatement statement, IReadOnlyCollection<string> pseudonymised, IReadOnlyList<KeyValuePair<string, string>> parameters)
{
    private static readonly string[] s_comparisons = ["=", "<", ">", "IN", "LIKE", "ILIKE", "GLOB", "SIMILAR", "DISTINCT"];

    private static readonly string[] s_separators =
        ["AND", "OR", "WHEN", "THEN", "ELSE", "SELECT", "FROM", "WHERE", "ON", "HAVING", "QUALIFY", "ESCAPE", ","];

    private static readonly string[] s_keywords = ["NOT", "IS", "NULL", "TO", "AS", "ANY", "ALL", "ARRAY", "CASE", "END"];

    /// <exception cref="SqlException">One of them does.</exception>
    public void Check()
    {
        if (pseudonymised.Count == 0) return;
        // A row that only the source has is judged by the source's columns.
        var conditions = statement.Clauses.Where(clause => clause.Match != MergeMatch.SourceOnly).Select(clause => clause.Condition?.Text);
        foreach (var condition in conditions.Append(statement.Source?.On).OfType<string>()) Read(new SqlTokens(condition), depth: 0);
    }

    // Checks the comparisons up to the end of some brackets, and returns all that is in them.
    private Operand Read(SqlTokens tokens, int depth)
    {
        Nesting.EnsureStack();
        var (all, left, right) = (default(Operand), default(Operand), default(Operand));
        while (tokens.Depth >= depth)
        {
            if (tokens.Depth > depth)
            {
                right += Read(tokens, depth + 1);
            }
            else if (s_comparisons.Contains(tokens.Peek()))
            {
                (left, right) = (left + right, default);
                if (!tokens.Accept("DISTINCT FROM")) tokens.Skip();
            }
            else if (s_separators.Contains(tokens.Peek()))
            {
                EndComparison();
                all += new Operand(HasRows: tokens.Peek() is "SELECT" or "FROM");
                tokens.Skip();
            }
            else
            {
                right += ReadToken(tokens);
            }
        }

        EndComparison();
        return all;

        void EndComparison()
        {
            if ((left.ComparedWith(right) ?? right.ComparedWith(left)) is { } name)
            {
                throw new SqlException(SqlErrorKind.Binding, $"The column '{name}' is pseudonymised, so no row has a real value. Compare "
                    + "it with the pseudonym that 'pipeline pseudonym' prints. To erase a person, use 'pipeline subject forget'.");
            }

            (all, left, right) = (all + left + right, default, default);
        }
    }

    private Operand ReadToken(SqlTokens tokens)
    {
        var text = tokens.NextText;
        var constant = parameters.FirstOrDefault(parameter => SqlNames.Same($"${parameter.Key}", text)).Value ?? text;
        var isType = tokens.Peek(-1) is ":" or "AS";
        if (!tokens.AtName || text.EndsWith('\'') || tokens.Peek(1) == "(" || isType || s_keywords.Contains(tokens.Peek()))
        {
            tokens.Skip();
            return new Operand(HasRealValue: RealValue().IsMatch(constant));
        }

        var (table, name) = ((string?)null, tokens.Name(""));
        while (tokens.Accept(".") && tokens.AtName) (table, name) = (name, tokens.Name(""));
        var isOfTarget = table is null || SqlNames.Same(table, statement.Alias);
        return new Operand(isOfTarget && pseudonymised.Contains(name, StringComparer.OrdinalIgnoreCase) ? name : null, HasRows: true);
    }

    // A string that is neither empty, nor a pseudonym, nor a pattern that fits every value.
    [GeneratedRegex("^[^']*'(?!psn|[%_*]*')", RegexOptions.IgnoreCase)]
    private static partial Regex RealValue();

    // One side of a comparison, with the pseudonymised column that it reads, if any. One that reads rows may give pseudonyms.
    private readonly record struct Operand(string? Column = null, bool HasRows = false, bool HasRealValue = false)
    {
        public static Operand operator +(Operand one, Operand other) =>
            new(one.Column ?? other.Column, one.HasRows || other.HasRows, one.HasRealValue || other.HasRealValue);

        public string? ComparedWith(Operand other) => other is { HasRows: false, HasRealValue: true } ? Column : null;
    }
}
