using System.CommandLine;
using Pipeline.Embedded.Cli.Templates;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>new KIND [PATH]</c>: a spec to begin with.</summary>
internal sealed class NewCommand : Verb
{
    private readonly Argument<string> _kind = new("KIND") { Description = "The kind of spec" };
    private readonly Argument<string?> _path = new("FILE")
    {
        Description = "The file to write; omit it or use - for standard output",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private readonly Option<bool> _force = new("--force") { Description = "Overwrite an existing file" };

    public NewCommand()
        : base("new", "Write a starter spec for the sample data, with all other options and their defaults commented out")
    {
        _kind.CompletionSources.Add([.. TemplateKind.All.Select(kind => kind.Kind)]);
        Arguments.Add(_kind);
        Arguments.Add(_path);
        Options.Add(_force);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples => [("new batch my-query.json", "write a batch job and its sample data")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var word = parsed.GetRequiredValue(_kind);
        var kind = TemplateKind.All.FirstOrDefault(k => k.Kind.Equals(word, StringComparison.OrdinalIgnoreCase))
            ?? throw new CliException(
                CliFault.Usage($"'{word}' is not a valid spec kind.{NearestName.Hint(word, TemplateKind.All.Select(k => k.Kind))}"));
        var path = parsed.GetValue(_path) ?? "-";
        if (path == "-")
        {
            context.Out.Writer.Write(SpecTemplate.Of(kind, "FILE"));
            return;
        }
        var data = await WriteAsync(context, path, kind, parsed.GetValue(_force));
        context.Note($"Wrote {path}{(data.Count > 0 ? $" and its sample data ({string.Join(", ", data)})" : "")}. "
            + $"Run it: pipeline run {path}{kind.Run}");
    }

    private static async Task<IReadOnlyList<string>> WriteAsync(CliContext context, string path, TemplateKind kind, bool force)
    {
        var full = Path.GetFullPath(path, context.Environment.WorkingFolder);
        if (Directory.Exists(full))
            throw new CliException(
                CliFault.InvalidInput($"{path} is a folder.", $"Specify a file in it, such as {Path.Combine(path, "spec.json")}."));
        if (!force && File.Exists(full))
            throw new CliException(CliFault.Conflict($"{path} already exists.", "Use another file name, or overwrite it with --force."));
        try
        {
            await using var file = new StreamWriter(full, new FileStreamOptions { Mode = force ? FileMode.Create : FileMode.CreateNew, Access = FileAccess.Write });
            await file.WriteAsync(SpecTemplate.Of(kind, path).AsMemory(), context.Interrupted);
            return await StarterData.WriteMissingAsync(kind, Path.GetDirectoryName(full)!, context.Interrupted);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot write {path}: {e.Message}"), e);
        }
    }
}
