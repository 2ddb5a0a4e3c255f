using System.Text.RegularExpressions;

namespace Pipeline.Tests.Architecture;

/// <summary>Rules on the text of one file: each gives the faults that it finds.</summary>
internal static partial class SourceRules
{
    public const int LongestFile = 450;

    public static IEnumerable<string> Length(string path, string text)
    {
        var lines = text.AsSpan().TrimEnd().Count('\n') + 1;
        if (lines > LongestFile)
        {
            yield return $"{path} has {lines} lines; split it by what it speaks of ({LongestFile} at most).";
        }
    }

    /// <summary>A folder of the machine where someone wrote this, which nobody else has.</summary>
    public static IEnumerable<string> MachinePaths(string path, string text) =>
        from line in text.Split('\n').Select((line, index) => (Text: line, Number: index + 1))
        from Match match in MachinePath().Matches(line.Text)
        select $"{path}:{line.Number} names {match.Value}, a folder of one machine.";

    /// <summary>A lock file that repeats where its packages were fetched binds everyone to that registry.</summary>
    public static IEnumerable<string> RegistryHosts(string path, string text)
    {
        if (Path.GetFileName(path) is "package-lock.json" or ".npmrc" or "NuGet.config" or "nuget.config" && Address().Match(text) is { Success: true } match)
        {
            yield return $"{path} names the registry {match.Value}; leave the choice of registry to the machine.";
        }
    }

    /// <summary>A comparison of the name of a commit's operation, outside the one file that knows those names.</summary>
    public static IEnumerable<string> OperationNames(string path, string text)
    {
        if (!path.StartsWith("functions/", StringComparison.Ordinal) || Path.GetFileName(path) == "DeltaOperations.cs") return [];
        // Statements have operations too, and so have the types of other modules.
        var isOfStorage = path.StartsWith("functions/shared/Pipeline.Storage/", StringComparison.Ordinal);
        return from line in text.Split('\n').Select((line, index) => (Text: line, Number: index + 1))
               from Match match in OperationComparison().Matches(line.Text)
               where isOfStorage ? !match.Value.Contains("tatement", StringComparison.Ordinal) : match.Groups["commit"].Success
               select $"{path}:{line.Number} compares the name of an operation; ask DeltaOperations or TableCommit.";
    }

    [GeneratedRegex("""
        (?:(?<commit>\b(?:commit|change|info|CommitInfo)|\bInfoOf\(\w+\))[?!]?\.|\w+[?!]?\.|\b)[oO]peration[?!]?
        (?:\ (?:==|!=|switch)|\ is\ (?:not\ )?\(?["A-Z]|\.(?:StartsWith|EndsWith|Contains|Equals|Split)\()
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex OperationComparison();

    // Each of Microsoft's images for .NET has the user 'app'.
    [GeneratedRegex(@"(?<![\w.}\])*-])(?!/home/app\b)/(?:work|root|tmp|home|Users)/\w+|\b[A-Z]:\\Users\\\w+")]
    private static partial Regex MachinePath();

    [GeneratedRegex(@"(?<=""resolved"": *""|registry *= *|value *= *"")https?://[^/""\s]+")]
    private static partial Regex Address();
}
