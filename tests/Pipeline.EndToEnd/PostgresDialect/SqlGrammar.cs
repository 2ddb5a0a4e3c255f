using System.Text.RegularExpressions;
using Pipeline.Tests.Architecture;

namespace Pipeline.EndToEnd.PostgresDialect;

/// <summary>Draws random SQL from <c>grammar.txt</c>.</summary>
internal sealed partial class SqlGrammar
{
    private const int MaxDepth = 2;

    private readonly Random _random;
    private readonly Dictionary<string, List<string[]>> _lines = [];

    public SqlGrammar(Random random)
    {
        _random = random;
        List<string[]> current = [];
        foreach (var line in Read("grammar.txt").Split('\n').Where(line => line is [not '#', ..]))
        {
            if (line[0] == '[') _lines[line[1..^1]] = current = [];
            else current.Add(line.Split(" ¦ "));
        }
    }

    /// <summary>The types that have more than leaves.</summary>
    public IEnumerable<string> Types => _lines.Where(type => type.Value.Count > 1).Select(type => type.Key);

    public static string Read(string file) => Repository.Read($"tests/Pipeline.EndToEnd/PostgresDialect/{file}");

    /// <summary>Each form of a type once, with random operands.</summary>
    public IEnumerable<string> EachForm(string type) =>
        _lines[type].SelectMany(line => line).Distinct().Select(form => Fill(form, MaxDepth));

    private string Fill(string form, int depth) => Placeholder().Replace(form, match =>
    {
        var lines = _lines[match.Groups[1].Value];
        var isLeaf = lines.Count == 1 || _random.Next(MaxDepth + 2) >= depth;
        return isLeaf ? Pick(lines[0]) : $"({Fill(Pick([.. lines.Skip(1).SelectMany(line => line)]), depth - 1)})";
    });

    private string Pick(string[] forms) => forms[_random.Next(forms.Length)];

    [GeneratedRegex("<([a-z]+)>")]
    private static partial Regex Placeholder();
}
