using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Batch.ReleasedStatements;

/// <summary>A paragraph of <c>statements.txt</c>; the README beside it explains the lines.</summary>
internal sealed record StatementCase(string Name, ILookup<string, string> Lines)
{
    public static string Folder { get; } = Path.Combine(Repository.Root, "tests", "Pipeline.Tests", "Batch", "ReleasedStatements");

    public static IReadOnlyList<StatementCase> All { get; } = [.. Paragraphs("statements.txt").Select(Parse)];

    public string Statement => Lines["run"].Single();

    public static string[] Paragraphs(string file) =>
        File.ReadAllText(Path.Combine(Folder, file)).ReplaceLineEndings("\n").TrimEnd().Split("\n\n");

    /// <summary>Checks that the statement has had its effect.</summary>
    public async Task VerifyAsync(Func<string, Task<string>> query)
    {
        foreach (var (sql, rows) in Checks("then")) Assert.Equal($"{Name}: {rows}", $"{Name}: {await query(sql)}");
        foreach (var (sql, text) in Checks("shows")) Assert.Contains(text, await query(sql), StringComparison.Ordinal);
        foreach (var (sql, text) in Checks("lacks")) Assert.DoesNotContain(text, await query(sql), StringComparison.Ordinal);
    }

    private static StatementCase Parse(string paragraph)
    {
        var lines = paragraph.Split('\n').Select(line => line.Split(": ", 2)).ToList();
        var name = lines[0][1];
        return new StatementCase(name, lines.ToLookup(line => line[0], line => line[1].Replace("@", name, StringComparison.Ordinal)));
    }

    private IEnumerable<(string Sql, string Expected)> Checks(string kind) =>
        Lines[kind].Select(line => line.Split(" => ")).Select(parts => (string.Join(" => ", parts[..^1]), parts[^1]));
}
