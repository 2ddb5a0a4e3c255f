using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>Rejects a condition that compares a pseudonymised column with a real value, which no stored row has.</summary>
internal static partial class PseudonymConditions
{
    /// <exception cref="SqlException">It does.</exception>
    public static void Check(string condition, IReadOnlyCollection<string> pseudonymised)
    {
        for (var tokens = new SqlTokens(pseudonymised.Count == 0 ? "" : condition); !tokens.AtEnd;)
        {
            if (!tokens.AtName)
            {
                tokens.Skip();
                continue;
            }

            var name = tokens.Name("");
            if (!pseudonymised.Contains(name, StringComparer.OrdinalIgnoreCase) || !RealValue().IsMatch(condition, tokens.Offset)) continue;
            throw new SqlException(SqlErrorKind.Binding, $"The column '{name}' is pseudonymised, so no row has a real value. Compare it "
                + "with the pseudonym that 'pipeline pseudonym' prints. To erase a person, use 'pipeline subject forget'.");
        }
    }

    [GeneratedRegex(@"\G[\s)]*(?:==?|<>|!=|(?:not\s+)?(?:in\s*\(|i?like))\s*'(?!psn|')", RegexOptions.IgnoreCase)]
    private static partial Regex RealValue();
}
