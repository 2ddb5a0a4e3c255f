using System.CommandLine;
using System.Text;
using Pipeline.Embedded.Cli.Commands;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>The options of verbs that give rows, and the way that the rows take: to the terminal, to a pipe, or to a file.</summary>
internal sealed class ResultOutput
{
    /// <summary>Rows that a table shows unless the user says otherwise: about a screen.</summary>
    public const int RowsForPeople = 50;

    /// <summary>The option that verbs have which give rows.</summary>
    public const string Save = "--save";

    /// <summary>The error for <c>--no-header</c> with another format.</summary>
    public const string NoHeaderMisused = "--no-header only applies to csv and tsv. Add --output csv or --output tsv.";

    // The most that the app gives in one page.
    private const int RowsAPage = 100_000;

    private readonly Option<int?> _top = CommonArguments.Number("--top", "N", $"Max rows to show [default: {RowsForPeople} in a table, all in other formats]", 1, int.MaxValue);
    private readonly Option<string?> _save = new(Save)
    {
        Description = "Write the rows to a file instead, with the extension .csv, .tsv, .json, .jsonl, .parquet, .arrow or .xlsx",
        HelpName = "FILE",
    };

    /// <summary>Gives the options to a verb.</summary>
    public void AddTo(Command verb)
    {
        verb.Options.Add(_top);
        verb.Options.Add(_save);
    }

    /// <summary>Reads what the command line says.</summary>
    /// <exception cref="CliException">The options do not go together.</exception>
    public Target Read(CliContext context, ParseResult parsed)
    {
        var target = ReadTarget(context, parsed);
        return context.Settings.NoHeader && !target.Format.IsDelimited() ? throw new CliException(CliFault.Usage(NoHeaderMisused)) : target;
    }

    private Target ReadTarget(CliContext context, ParseResult parsed)
    {
        var (top, save) = (parsed.GetValue(_top), parsed.GetValue(_save));
        if (save is null)
        {
            if (context.Settings.Output is OutputFormat.Parquet or OutputFormat.Arrow or OutputFormat.Xlsx && (context.Out.IsTerminal || context.Environment.OpenOutput is null))
                throw new CliException(CliFault.Usage($"--output {context.Settings.Output.ToString().ToLowerInvariant()} is a binary format.", "Use --save FILE, or redirect the output to a file or program."));
            return new Target(context, context.Settings.Output, top, null);
        }

        var format = OutputFormats.OfFile(save) ?? (context.Settings.Output == OutputFormat.Table ? (OutputFormat?)null : context.Settings.Output)
            ?? throw new CliException(
                CliFault.Usage($"--save requires the extension .csv, .tsv, .json, .jsonl, .parquet, .arrow or .xlsx; got '{save}'.",
                "For another extension, name the format, as in --output tsv."));
        return new Target(context, format, top, save);
    }

    /// <summary>Where rows come from.</summary>
    internal interface IRows
    {
        /// <summary>A page of rows; null where these have to be found by a job.</summary>
        Task<JobResult?> ReadAsync(int top, string? continuationToken, CancellationToken cancellationToken);

        /// <summary>Writes the rows to a stream; false where they have to be found by a job.</summary>
        Task<bool> SaveAsync(ResultFormat format, int? top, Stream target, CancellationToken cancellationToken);
    }

    /// <summary>Where rows go to.</summary>
    internal sealed record Target(CliContext Context, OutputFormat Format, int? Top, string? File)
    {
        /// <summary>Writes the rows.</summary>
        /// <returns>False where they have to be found by a job; nothing was written then.</returns>
        public Task<bool> WriteAsync(IRows rows) => File is null ? ShowAsync(rows) : SaveAsync(rows, File);

        private async Task<bool> ShowAsync(IRows rows)
        {
            if (Format.ToResult() is { } format)
            {
                await using var target = Format.IsDelimited() || Format == OutputFormat.Jsonl
                    ? new TextStream(Context.Out.Writer) : Context.Environment.OpenOutput!();
                return await CopyAsync(rows, format, target);
            }

            if (Format == OutputFormat.Json) return await WriteJsonAsync(rows, Context.Out.Writer);
            if (await rows.ReadAsync(Math.Min(Top ?? RowsForPeople, RowsAPage), null, Context.Interrupted) is not { } page) return false;
            if (page is { Columns: [{ Name: ShowCreate.Column }], RowCount: 1, Rows: [var definition] })
            {
                // A cell would have one line of it.
                foreach (var line in definition[0].ToString().Split('\n')) Context.Out.WriteLine(Shown.Text(line));
                return true;
            }

            Context.WriteTable(ResultText.Table(page));
            if (page.Rows.Count < page.RowCount)
                Context.Out.WriteLine($"… {Shown.Number(page.Rows.Count)} of {Shown.Count(page.RowCount, "row")}; --top N shows more, --save FILE writes all.");
            return true;
        }

        private Task<bool> SaveAsync(IRows rows, string file) => SavedFile.WriteAsync(Context, file, async target =>
        {
            if (Format.ToResult() is { } format)
                return await CopyAsync(rows, format, target);
            await using var text = new StreamWriter(target, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), leaveOpen: true);
            return await WriteJsonAsync(rows, text);
        });

        private async Task<bool> CopyAsync(IRows rows, ResultFormat format, Stream target)
        {
            await using var skipper = new HeaderSkipper(target, hasQuotes: format == ResultFormat.Csv);
            return await rows.SaveAsync(format, Top, Context.Settings.NoHeader ? skipper : target, Context.Interrupted);
        }

        private async Task<bool> WriteJsonAsync(IRows rows, TextWriter writer)
        {
            var left = Top ?? int.MaxValue;
            if (await rows.ReadAsync(Math.Min(left, RowsAPage), null, Context.Interrupted) is not { } page || (Top is null && page.ContinuationToken is null && page.Rows.Count < page.RowCount)) return false;
            ResultText.BeginJson(writer, page);
            for (var isFirst = true; ; isFirst = false)
            {
                ResultText.WriteJsonRows(writer, page.Rows, isFirst);
                left -= page.Rows.Count;
                if (left <= 0 || page.ContinuationToken is not { } next) break;
                page = (await rows.ReadAsync(Math.Min(left, RowsAPage), next, Context.Interrupted))!;
            }

            ResultText.EndJson(writer, page);
            return true;
        }
    }

    /// <summary>Takes UTF-8 and writes it as text.</summary>
    private sealed class TextStream(TextWriter writer) : WriteOnlyStream
    {
        private readonly Decoder _decoder = Encoding.UTF8.GetDecoder();
        private readonly char[] _characters = new char[1 << 14];

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            while (!buffer.IsEmpty)
            {
                _decoder.Convert(buffer, _characters, flush: false, out var read, out var written, out _);
                writer.Write(_characters, 0, written);
                buffer = buffer[read..];
            }
        }

        public override void Flush() => writer.Flush();
    }
}
