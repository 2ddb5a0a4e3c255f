using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>preview FILE</c>: what an upload would make of a file.</summary>
internal sealed class PreviewCommand : Verb
{
    private readonly Argument<string> _file = new("FILE")
    {
        Description = "A CSV, TSV, JSON, Excel, Arrow or Parquet file, optionally compressed",
    };
    private readonly TableOptions _table = new();

    public PreviewCommand()
        : base("preview", "Preview how a file would be imported: its columns, their types and the first rows")
    {
        Arguments.Add(_file);
        _table.AddTo(this);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("preview sales.csv", "show how a CSV file is read"),
            ("preview sales.csv --types amount=DECIMAL(12,2) --date-order dmy", "override a column type and the date order")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var local = LocalDataset.ReadTable(parsed.GetRequiredValue(_file), context.Environment.WorkingFolder, _table.Lines(parsed));
        var options = _table.Read(parsed);
        if (local.Files is not [var file]) throw new CliException(CliFault.Usage("preview takes one file. Use 'upload' for folders."));
        await using var app = context.ConnectToData();
        using var content = new Client.FileUpload(file.FullPath, 0, file.Length, _ => { });
        var preview = await app.Client.PreviewAsync(file.Path, content, options, context.Interrupted);
        PreviewText.Answer(context, preview);
    }
}
