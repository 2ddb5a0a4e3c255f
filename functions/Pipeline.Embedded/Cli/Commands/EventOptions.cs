using System.CommandLine;
using System.Globalization;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Azure.Messaging.EventHubs;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Sending;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary>The options that say which events are sent, from files or made up, and how fast.</summary>
/// <param name="file">What names the file on the command line.</param>
internal sealed class EventOptions(string file)
{
    private static readonly string[] Generators = ["trades", "orders"];
    private static readonly string[] TextExtensions = [".json", ".jsonl", ".ndjson", ".csv", ".tsv"];

    private readonly Option<string?> _generate = new("--generate")
    {
        Description = "Generate events instead: trades (ticks for 500 symbols), or orders (ticks and limit orders)",
        HelpName = "WHAT",
    };
    private readonly Option<double?> _rate = Positive("--rate", "N", "Maximum events per second [default: unlimited]");
    private readonly Option<double?> _speed = Positive("--speed", "X", "Replay at X times the original speed, using --time");
    private readonly Option<string?> _time = new("--time") { Description = "Field that holds the event time", HelpName = "FIELD" };
    private readonly Option<string?> _key = new("--partition-key") { Description = "Field to use as the partition key [default with --generate: symbol]", HelpName = "FIELD" };
    private readonly Option<string?> _query = new("--query") { Description = "Send the result of this SQL query, which reads the files as table 'input'", HelpName = "SQL" };
    private readonly Option<int?> _count = CommonArguments.Number("--count", "N", "Maximum number of events", 1, int.MaxValue);
    private readonly Option<int?> _seed = CommonArguments.Number(
        "--seed", "S", "Random seed for generated events [default: 1]", 0, int.MaxValue);
    private readonly Option<string?> _start = new("--start") { Description = "Time of the first generated event [default: now]", HelpName = "TIME" };

    private Option[] All => [_generate, _count, _seed, _rate, _speed, _time, _key, _query, _start];

    /// <summary>Gives them to a verb.</summary>
    /// <param name="verb">The verb.</param>
    /// <param name="briefly">Whether its help names only those that say which events are made up.</param>
    public void AddTo(Command verb, bool briefly = false)
    {
        _generate.CompletionSources.Add(Generators);
        foreach (var option in All)
        {
            option.Hidden = briefly && option != _generate && option != _count && option != _seed;
            verb.Options.Add(option);
        }
    }

    /// <summary>One of them that is given, or null.</summary>
    public Option? Given(ParseResult parsed) => All.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false });

    /// <summary>The events that the options ask for.</summary>
    /// <param name="context">The verb.</param>
    /// <param name="parsed">The options' values.</param>
    /// <param name="path">The file, or <c>-</c>; null where they are made up.</param>
    public IAsyncEnumerable<EventToSend> Read(CliContext context, ParseResult parsed, string? path)
    {
        if (parsed.GetValue<string?>("--key") is not null && context.Settings.Url is null)
            throw new CliException(CliFault.Usage("--key is the access key for the app at --url.", "To set the partition key of events, use --partition-key FIELD."));
        var events = Source(context, parsed, path);
        return parsed.GetValue(_count) is { } count ? events.Take(count) : events;
    }

    /// <summary>Sends the events at the pace that the options ask for, and shows how far it is.</summary>
    public Task<SendOutcome> SendAsync(CliContext context, ParseResult parsed, string hub, IAsyncEnumerable<EventToSend> events, IEventHubSender sender)
    {
        var pacer = new Pacer(context.Time, parsed.GetValue(_rate), parsed.GetValue(_speed));
        return context.Progress.ShowAsync(new ProgressStep("Sending", Shown.Text(hub), null), progress =>
            SendAsync(context, hub, pacer.BatchesAsync(events, context.Interrupted), sender, progress));
    }

    private static async Task<SendOutcome> SendAsync(
        CliContext context, string hub, IAsyncEnumerable<IReadOnlyList<EventToSend>> batches, IEventHubSender sender, IProgress<ProgressStep> progress)
    {
        var (events, bytes, outgoing) = (0L, 0L, new List<OutgoingEvent>());
        var began = context.Time.GetTimestamp();
        try
        {
            await foreach (var batch in batches)
            {
                bytes += Fill(outgoing, batch);
                await sender.SendAsync(hub, outgoing, context.Interrupted);
                events += batch.Count;
                var seconds = context.Time.GetElapsedTime(began).TotalSeconds;
                progress.Report(new ProgressStep("sending", $"{Shown.Count(events, "event")}, {Shown.Number((long)(events / Math.Max(seconds, 0.001)))}/s", null));
            }
        }
        catch (EventHubException e)
        {
            var sent = events > 0 ? $" At least {Shown.Count(events, "event")} had already been sent." : "";
            throw new CliException(
                CliFault.Unreachable(e.Message, (Advice(e, hub) + sent).Trim() is { Length: > 0 } hint ? hint : null), e);
        }
        return new SendOutcome(hub, events, bytes, Math.Round(context.Time.GetElapsedTime(began).TotalSeconds, 3));
    }

    // Returns the bytes of the bodies.
    private static long Fill(List<OutgoingEvent> outgoing, IReadOnlyList<EventToSend> batch)
    {
        var bytes = 0L;
        outgoing.Clear();
        for (var i = 0; i < batch.Count; i++)
        {
            var one = batch[i];
            outgoing.Add(new OutgoingEvent(one.Body, one.Key));
            bytes += one.Body.Length;
        }
        return bytes;
    }

    private static string Advice(EventHubException error, string hub) => error.InnerException switch
    {
        EventHubsException { Reason: EventHubsException.FailureReason.ResourceNotFound } =>
            $"List the hubs with 'hubs'. In the local runtime, create it with 'hubs create {Shown.Text(hub)}'.",
        SocketException or IOException or TimeoutException or OperationCanceledException or EventHubsException { IsTransient: true } =>
            $"Check that 'serve' is running, and the host and port in --connection or {EventHubServices.ConnectionName}, if you set one.",
        UnauthorizedAccessException => $"Check the key in --connection or {EventHubServices.ConnectionName}.",
        _ => "",
    };

    private IAsyncEnumerable<EventToSend> Source(CliContext context, ParseResult parsed, string? path)
    {
        var (what, query) = (parsed.GetValue(_generate), parsed.GetValue(_query));
        var (speed, time) = (parsed.GetValue(_speed), parsed.GetValue(_time));
        if ((path is null) == (what is null))
            throw new CliException(CliFault.Usage(path is null ? $"Nothing to send: specify {file} (- for standard input) or --generate trades." : $"{file} and --generate cannot be combined."));
        if (what is not null)
            return Generated(context, parsed, what);
        if (speed is not null != time is not null)
            throw new CliException(CliFault.Usage(speed is null
                ? "--time requires a replay: add --speed."
                : "--speed requires --time to specify the event-time field."));
        var fields = new EventFields(parsed.GetValue(_key), time);
        if (path == "-")
        {
            return query is null
                ? EventLines.ReadAsync(context.Environment.OpenInput(), "standard input", isCsv: false, fields, context.Interrupted)
                : throw new CliException(CliFault.Usage("--query reads files, not standard input."));
        }
        var files = Files(path!, Path.GetFullPath(path!, context.Environment.WorkingFolder));
        if (query is not null || HasExtension(files[0], ".parquet"))
            return EventQuery.ReadAsync(files, path!, query, fields, context.Interrupted);
        return Packed.Is(files[0], out _)
            ? ReadCompressedAsync(files[0], path!, fields, context.Interrupted)
            : EventLines.ReadAsync(Open(files[0], path!), path!, TableFile.IsPlainText(path!), fields, context.Interrupted);
    }

    // It is decompressed first, so that nothing of a truncated file is sent.
    private static async IAsyncEnumerable<EventToSend> ReadCompressedAsync(
        string path, string shown, EventFields fields, [EnumeratorCancellation] CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        string text, name;
        try
        {
            (text, name) = await Packed.OpenAsync(path, path, folder, ct);
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot read {shown}: {e.Message}"), e);
        }

        if (HasExtension(name, ".parquet"))
            throw new CliException(CliFault.InvalidInput($"{shown} contains a Parquet file. Extract it, and send that."));
        await foreach (var one in EventLines.ReadAsync(Open(text, shown), shown, TableFile.IsPlainText(name), fields, ct)) yield return one;
    }

    private static bool HasExtension(string path, string extension) => path.EndsWith(extension, StringComparison.OrdinalIgnoreCase);

    private IAsyncEnumerable<EventToSend> Generated(CliContext context, ParseResult parsed, string what)
    {
        if (!Generators.Contains(what, StringComparer.Ordinal))
            throw new CliException(CliFault.Usage(
                $"Cannot generate '{what}': "
                + $"--generate must be one of {string.Join(", ", Generators)}.{NearestName.Hint(what, Generators)}"));
        if (parsed.GetValue(_query) is not null || parsed.GetValue(_speed) is not null || parsed.GetValue(_time) is not null)
            throw new CliException(CliFault.Usage("--query, --speed and --time only apply to files. For generated events, use --rate."));
        if (parsed.GetValue(_key) is not (null or "symbol"))
            throw new CliException(CliFault.Usage("Generated events are always partitioned by symbol."));
        var start = context.Time.GetUtcNow();
        if (parsed.GetValue(_start) is { } text && !DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out start))
            throw new CliException(CliFault.Usage($"--start must be a time such as 2026-01-31T09:30:00Z; got '{text}'."));
        var generator = new TradeGenerator(parsed.GetValue(_seed) ?? 1, start, parsed.GetValue(_rate) ?? TradeGenerator.UsualRate);
        return (what == "trades" ? generator.Trades() : generator.Orders()).ToAsyncEnumerable();
    }

    private static string[] Files(string shown, string path)
    {
        if (File.Exists(path))
            return [path];
        if (!Directory.Exists(path))
            throw MissingFile.Of($"There is no file {shown}.", path);
        string[] files = [.. Directory.EnumerateFiles(path, "*.parquet", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];
        return files.Length > 0 ? files : throw new CliException(CliFault.NotFound($"No Parquet files found in folder {shown}. For other formats, specify a single file ({string.Join(", ", TextExtensions)})."));
    }

    private static FileStream Open(string path, string shown)
    {
        try
        {
            return PortableFile.OpenRead(path, 1, FileOptions.SequentialScan);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot read {shown}: {e.Message}"), e);
        }
    }

    private static Option<double?> Positive(string name, string helpName, string description) => new(name)
    {
        Description = description,
        HelpName = helpName,
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) && number is > 0 and < 1e9)
                return number;
            result.AddError($"{name} must be a number greater than 0; got '{text}'.");
            return null;
        },
    };
}
