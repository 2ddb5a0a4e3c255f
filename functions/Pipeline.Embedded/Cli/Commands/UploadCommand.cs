using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>upload PATH DATASET</c>: files become a dataset.</summary>
internal sealed class UploadCommand : Verb
{
    private readonly Argument<string> _path = new("PATH")
    {
        Description = "A table file, a quoted glob or a folder, such as a Delta table; subfolders named key=value become columns. "
            + "Or a .dat, .mtx, .nc, .npy, .fasta, .txt, .wav or .wasm file, which specs refer to as DATASET/FILE",
    };
    private readonly Argument<string> _dataset = new("DATASET")
    {
        Description = "Dataset name; a file replaces the rows of an earlier one with its path from the same folder",
    };

    private readonly Option<bool> _replace = new("--replace") { Description = "Atomically replace the dataset's entire contents with these files" };

    private readonly Option<bool> _append = new("--append") { Description = "Keep the rows of earlier files with the same paths" };

    private readonly Option<bool> _overwrite =
        new("--overwrite") { Description = "Replace the rows of earlier files with the same paths, whatever folder they came from" };

    private readonly Option<bool> _allowDuplicates =
        new("--allow-duplicates") { Description = "Add a file although another has the same content" };

    private readonly Option<string?> _pseudonyms = new("--pseudonyms") { Description = "Columns to pseudonymise from now on, e.g. email,name", HelpName = "COLUMNS" };

    private readonly Option<bool> _raw =
        new("--raw") { Description = "Store files of any type unchanged, as the input of a grid's module" };

    private readonly TableOptions _table = new();

    public UploadCommand()
        : base("upload", "Upload files to a dataset: Parquet, CSV, TSV, JSON, Avro, Excel or Arrow, optionally compressed")
    {
        Arguments.Add(_path);
        Arguments.Add(_dataset);
        Options.Add(_replace);
        Options.Add(_append);
        Options.Add(_overwrite);
        Options.Add(_allowDuplicates);
        Options.Add(_pseudonyms);
        Options.Add(_raw);
        _table.AddTo(this);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("upload sales.csv sales", "create a dataset from a CSV file"),
            ("upload export.csv sales --append", "add today's export to yesterday's rows"),
            ("upload ./flights flights", "upload a folder tree as the dataset 'flights'"),
            ("upload plate.mtx matrices", "upload a matrix, 'matrices/plate.mtx' in a simulation's spec")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var (path, text) = (parsed.GetRequiredValue(_path), _table.Read(parsed));
        var replace = parsed.GetValue(_replace);
        var append = parsed.GetValue(_append);
        if (replace && append) throw new CliException(CliFault.Usage("Specify either --append or --replace."));
        var terms = new UploadTerms { OverwritesRows = parsed.GetValue(_overwrite), AllowsDuplicates = parsed.GetValue(_allowDuplicates) };
        if (terms.OverwritesRows && append) throw new CliException(CliFault.Usage("Specify either --append or --overwrite."));
        var local = Read(path, context.Environment.WorkingFolder, parsed, isTable: text != TextOptions.None || append);
        var name = parsed.GetRequiredValue(_dataset);
        await using var app = await context.ConnectAsync();
        // Before the first real value leaves this machine.
        if (parsed.GetValue(_pseudonyms) is { } columns) await SetPseudonymsAsync(app.Client, name, DatasetPseudonymsCommand.Read(columns), context.Interrupted);
        if (local.IsFileByName)
        {
            context.Out.WriteLine(await new DatasetUploader(app.Client).UploadFileAsync(local, name, context));
            if (!parsed.GetValue(_raw) && local.Files.FirstOrDefault(file => file.IsText) is { } plain) context.Note(
                $"{Shown.Text(plain.Path)} is stored unchanged, for programs. If it is a table, upload it with its separator, "
                + "such as --separator tab. For one row per line, use --lines.");
        }
        else
        {
            var uploader = new DatasetUploader(app.Client, text) { Appends = append, Terms = terms };
            var dataset = await uploader.UploadAsync(local, name, context, replace);
            DatasetText.Answer(context, dataset);
            DatasetText.NoteUpload(context, dataset, replace);
        }
        local.Account.Show(context, local.Source);
    }

    // Options for tables say that the path is one.
    private LocalDataset Read(string path, string workingFolder, ParseResult parsed, bool isTable)
    {
        var lines = _table.Lines(parsed);
        if (!parsed.GetValue(_raw))
            return isTable ? LocalDataset.ReadTable(path, workingFolder, lines) : LocalDataset.Read(path, workingFolder, lines);
        return isTable || lines || parsed.GetValue(_replace) || parsed.GetValue(_pseudonyms) is not null
            ? throw new CliException(CliFault.Usage("--raw stores files unchanged, so it cannot be combined with the options for tables."))
            : LocalDataset.ReadRaw(path, workingFolder);
    }

    private static async Task SetPseudonymsAsync(PipelineClient client, string dataset, IReadOnlyList<string> columns, CancellationToken cancellationToken)
    {
        // Those that the dataset has already stay.
        var known = (await client.GetPseudonymsAsync(dataset, cancellationToken)).Columns;
        if (columns.Except(known, StringComparer.OrdinalIgnoreCase).Any())
            await client.SetPseudonymsAsync(dataset, [.. known.Union(columns, StringComparer.OrdinalIgnoreCase)], cancellationToken);
    }
}
