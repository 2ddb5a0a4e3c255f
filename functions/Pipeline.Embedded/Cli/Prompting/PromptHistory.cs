using System.Text;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Prompting;

/// <summary>The history of the query prompt: one query per line, in base64.</summary>
internal static class PromptHistory
{
    /// <summary>This user's file; null without a home folder.</summary>
    public static string? PathOf(CliEnvironment environment) =>
        (environment.Variable("HOME") ?? environment.Variable("USERPROFILE")) is { Length: > 0 } home
            ? Path.Combine(home, ".pipeline_history") : null;

    /// <summary>Removes the queries that contain an erased value.</summary>
    /// <param name="context">The command.</param>
    /// <param name="match">The request that the app has accepted, as COLUMN=VALUE.</param>
    public static void Erase(CliContext context, IEnumerable<string> match)
    {
        if (PathOf(context.Environment) is not { } path || !File.Exists(path)) return;
        var subject = new DataSubject([.. match.Select(m => m.Split('=', 2)).Select(m => new SubjectKey(m[0].Trim(), m[^1].Trim()))]);
        try
        {
            var lines = PortableFile.ReadAllLines(path);
            var rest = lines.Where(line => !SubjectText.Names(Decode(line), subject)).ToList();
            if (rest.Count == lines.Length) return;
            AtomicFile.Write(path, Encoding.UTF8.GetBytes(string.Concat(rest.Select(line => line + Environment.NewLine))));
            context.Note($"Removed the queries with this value from {path}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            context.Error.WriteLine($"Cannot erase the value from {path}: {e.Message} Delete the file.");
        }
    }

    private static string Decode(string line)
    {
        var bytes = new byte[line.Length];
        return Convert.TryFromBase64String(line, bytes, out var length) ? Encoding.UTF8.GetString(bytes, 0, length) : line;
    }
}
