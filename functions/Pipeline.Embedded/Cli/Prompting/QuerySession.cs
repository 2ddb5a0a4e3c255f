using System.Text;
using Pipeline.Embedded.Cli.Rendering;
using PrettyPrompt;
using PrettyPrompt.Consoles;

namespace Pipeline.Embedded.Cli.Prompting;

/// <summary>Runs queries one after the other, over one connection: those that somebody types, or those of standard input.</summary>
/// <param name="context">The command.</param>
/// <param name="client">The connection, for what is known of tables.</param>
/// <param name="run">Runs one query and shows its rows.</param>
internal sealed class QuerySession(CliContext context, PipelineClient client, Func<CliContext, string, Task> run)
{
    private const string PromptText = "pipeline> ";
    private const int MinEditorWidth = 20;

    private readonly NearbyTables _tables = new(client, context.Environment.WorkingFolder);

    /// <summary>Runs the queries of standard input, up to the first that fails. The last one needs no semicolon.</summary>
    /// <exception cref="CliException">One has failed, or there is none.</exception>
    public async Task ReadAsync()
    {
        using var input = StrictText.Read(context.Environment.OpenInput());
        var (text, count) = (new StringBuilder(), 0);
        while (await input.ReadLineAsync(context.Interrupted) is { } line)
        {
            text.Append(line).Append('\n');
            if (!line.Contains(';', StringComparison.Ordinal)) continue;

            // Each runs as soon as it is there, for a program that waits for its answer.
            var statements = SqlStatements.Take(text.ToString(), out var rest);
            text.Clear().Append(rest);
            foreach (var statement in statements)
            {
                await run(context, statement);
                count++;
            }
        }

        if (text.ToString() is var last && !SqlStatements.IsEmpty(last)) await run(context, last.Trim());
        else if (count == 0) throw new CliException(CliFault.Usage("Specify a query as a quoted argument, with --file FILE, or on standard input. In a terminal, 'query' alone opens a prompt."));
    }

    /// <summary>Prompts for queries until somebody quits.</summary>
    public async Task PromptAsync(IConsole console)
    {
        context.Note($"End queries with a semicolon. Type {SqlPrompt.Help} for help.");
        // The line editor needs room, and some pseudo-terminals report a size of zero.
        if (console.BufferWidth < MinEditorWidth || console.WindowHeight < 1)
        {
            using var input = StrictText.Read(context.Environment.OpenInput());
            await PromptAsync(() => ReadPlainAsync(input));
            return;
        }
        await using var prompt = new Prompt(HistoryFile(), new SqlPrompt(new SqlCompletion(_tables)), console, new PromptConfiguration(prompt: PromptText));
        await PromptAsync(async () => await prompt.ReadLineAsync() is { IsSuccess: true } typed ? typed.Text : "");
    }

    private async Task<string> ReadPlainAsync(StreamReader input)
    {
        context.Error.Writer.Write(PromptText);
        var text = new StringBuilder();
        while (await input.ReadLineAsync() is { } line)
        {
            if (SqlPrompt.IsComplete(text.Append(line).Append('\n').ToString())) return text.ToString();
        }
        return SqlPrompt.Quit;
    }

    private async Task PromptAsync(Func<Task<string>> read)
    {
        while (true)
        {
            // Keys are waited for without a way to give up; a signal that ends the process does not.
            var typed = await Task.Run(read).WaitAsync(context.Interrupted);
            switch (typed.Trim())
            {
                case "":
                    break;
                case SqlPrompt.Quit:
                    return;
                case SqlPrompt.Help:
                    ShowHelp();
                    break;
                case SqlPrompt.Tables:
                    await TryAsync(ShowTablesAsync);
                    break;
                case ['.', ..] command:
                    context.Error.WriteLine($"There is no command {command}.{NearestName.Hint(command, SqlPrompt.Commands)}");
                    break;
                default:
                    foreach (var statement in SqlStatements.Take(typed, out _))
                    {
                        if (!await TryAsync(one => run(one, statement))) break;
                    }

                    _tables.Refresh();
                    break;
            }
        }
    }

    // An error or Ctrl-C ends what runs, and not the prompt.
    private async Task<bool> TryAsync(Func<CliContext, Task> act)
    {
        using var interrupts = new Interrupts();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.Interrupted, interrupts.Token);
        try
        {
            await act(new CliContext(context.Environment with { Interrupted = either.Token }, context.Settings));
            return true;
        }
        catch (CliException e)
        {
            FaultText.Write(context.Error, e.Fault, context.Settings.Output);
        }
        catch (OperationCanceledException) when (!context.Interrupted.IsCancellationRequested)
        {
            context.Error.WriteLine("Interrupted.");
        }

        return false;
    }

    private async Task ShowTablesAsync(CliContext one)
    {
        var datasets = await _tables.DatasetsAsync(one.Interrupted);
        var all = datasets.Select(d => (Name: NearbyTables.Name(d.Name), Kind: "dataset", d.Bytes)).Concat(_tables.Files().Select(f => (Name: $"'{f.Name}'", Kind: "file", Bytes: f.Length))).ToList();
        if (all.Count == 0) one.Out.WriteLine("There are no datasets, and no table files in this folder.");
        else one.WriteTable(TextTable.Of([new("table"), new("kind"), new("size", true)], all, t => [t.Name, t.Kind, ByteSize.Format(t.Bytes)]));
    }

    private void ShowHelp()
    {
        foreach (var line in (string[])
        [
            "End a query with a semicolon; until then, Enter starts a new line.",
            "Refer to datasets by name and to files by path: from 'sales.csv'.",
            "",
            "describe TABLE;   its columns and types     summarize TABLE;   column statistics",
            $"{SqlPrompt.Tables}           datasets and files        {SqlPrompt.Quit}, Ctrl-D      quit",
            "Tab               complete                  Up, Down           query history",
            "Ctrl-C            cancel the query",
        ]) context.Out.WriteLine(line);
    }

    // Queries may say more than others should read. Where the home folder is not to be written, history ends with the prompt.
    private string? HistoryFile()
    {
        if (PromptHistory.PathOf(context.Environment) is not { } path) return null;
        try
        {
            using var file = OwnerOnly.CreateFile(path, FileMode.OpenOrCreate, FileShare.ReadWrite);
            return path;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
