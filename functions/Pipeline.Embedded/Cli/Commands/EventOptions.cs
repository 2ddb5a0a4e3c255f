using System.CommandLine;
using System.Globalization;
using System.Net.Sockets;
using Azure.Messaging.EventHubs;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Sending;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary>The options that say which events are sent, from files or made up, and how fast.</summary>
/// <param name="file">What names the file on the command line.</param>
/// <param name="table">The verb's options for what a file does not say.</param>
internal sealed class EventOptions(string file, TableOptions table)
{
    private static readonly string[] Generators = ["trades", "orders"];

    private readonly Option<string?> _generate = new("--generate")
    {
        Description = "Generate events instead: trades (ticks for 500 symbols), or orders (ticks and limit orders)",
        HelpName = "WHAT",
    };
    private readonly Option<double?> _rate = Positive("--rate", "N", "Maximum events per second [default: unlimited]");
    private readonly Option<double?> _speed = Positive("--speed", "X", "Replay at X times the original speed, using --time");
    private readonly Option<string?> _time = new("--time") { Description = "Field that holds the event time", HelpName = "FIELD" };
    private readonly Option<string?> _key = new("--partition-key")
    {
        Description = "Field to use as the partition key [default: the key of the hub's sources; with --generate: symbol]",
        HelpName = "FIELD",
    };
    private readonly Option<bool> _raw = new("--raw") { Description = "Send each line as it is, even if the hub's sources cannot read it" };
    private readonly Option<string?> _query = new("--query") { Description = "Send the result of this SQL query, which reads the files as table 'input'", HelpName = "SQL" };
    private readonly Option<int?> _count = CommonArguments.Number("--count", "N", "Maximum number of events", 1, int.MaxValue);
    private readonly Option<int?> _seed = CommonArguments.Number(
        "--seed", "S", "Random seed for generated events [default: 1]", 0, int.MaxValue);
    private readonly Option<string?> _start = new("--start") { Description = "Time of the first generated event [default: now]", HelpName = "TIME" };

    private Option[] All => [_generate, _count, _seed, _rate, _speed, _time, _key, _query, _raw, _start];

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

    /// <summary>Checks the options, before anything is connected to.</summary>
    /// <param name="context">The verb.</param>
    /// <param name="parsed">The options' values.</param>
    /// <param name="path">The file, or <c>-</c>; null where the events are made up.</param>
    /// <returns>What sends the events to a hub at the pace that the options ask for, and shows how far it is.</returns>
    public Func<string, HubConnection, Task<SendOutcome>> Read(CliContext context, ParseResult parsed, string? path)
    {
        if (parsed.GetValue<string?>("--key") is not null && context.Settings.Url is null)
            throw new CliException(CliFault.Usage("--key is the access key for the app at --url.", "To set the partition key of events, use --partition-key FIELD."));
        var what = parsed.GetValue(_generate);
        if ((path is null) == (what is null))
            throw new CliException(CliFault.Usage(path is null
                ? $"Nothing to send: specify {file} (- for standard input) or --generate trades."
                : $"{file} and --generate cannot be combined."));
        if (what is not null)
        {
            var generated = Generated(context, parsed, what);
            return (hub, hubs) => SendAsync(context, parsed, hub, generated, hubs.Sender);
        }

        var options = ReadFileOptions(context, parsed, path!);
        return (hub, hubs) => SendFileAsync(context, parsed, hub, options, hubs);
    }

    private Task<SendOutcome> SendAsync(
        CliContext context, ParseResult parsed, string hub, IAsyncEnumerable<EventToSend> events, IEventHubSender sender)
    {
        var pacer = new Pacer(context.Time, parsed.GetValue(_rate), parsed.GetValue(_speed));
        var taken = parsed.GetValue(_count) is { } count ? events.Take(count) : events;
        return context.Progress.ShowAsync(new ProgressStep("Sending", Shown.Text(hub), null), progress =>
            SendAsync(context, hub, pacer.BatchesAsync(taken, context.Interrupted), sender, progress));
    }

    private async Task<SendOutcome> SendFileAsync(
        CliContext context, ParseResult parsed, string hub, EventFileOptions options, HubConnection hubs)
    {
        var readers = await hubs.ReadersAsync(hub, context.Interrupted);
        await using var content = options.Files is [var first, ..] ? Open(first, options.Name) : context.Environment.OpenInput();
        // A named pipe can be read only once.
        if (options.Files is [] || parsed.GetValue(_raw) || !content.CanSeek)
        {
            if (options.Query is not null)
                throw new CliException(CliFault.Usage("--query reads files, not a pipe, and cannot be combined with --raw."));
            var fields = new EventFields(readers.ChooseKey(options.Key), options.Time, readers.Format ?? StreamFormat.Json, readers.Fields);
            var lines = RawEvents.ReadAsync(content, options.Name, readers, fields, context.Interrupted);
            return await SendAsync(context, parsed, hub, lines, hubs.Sender);
        }

        using var events = new EventFile(options, readers);
        await context.Progress.ShowAsync(new ProgressStep("Reading", Shown.Text(options.Name), null), async _ =>
        {
            await Task.Run(() => events.ReadAsync(context.Interrupted), context.Interrupted);
            return events;
        });
        events.Notes.ForEach(context.Note);
        return await SendAsync(context, parsed, hub, events.Events.ToAsyncEnumerable(), hubs.Sender);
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
            outgoing.Add(one.Key is "" ? new OutgoingEvent(one.Body, PartitionId: "0") : new OutgoingEvent(one.Body, one.Key));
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

    private EventFileOptions ReadFileOptions(CliContext context, ParseResult parsed, string path)
    {
        var (query, speed, time) = (parsed.GetValue(_query), parsed.GetValue(_speed), parsed.GetValue(_time));
        if (speed is not null != time is not null)
            throw new CliException(CliFault.Usage(speed is null
                ? "--time requires a replay: add --speed."
                : "--speed requires --time to specify the event-time field."));
        if (path == "-" && query is not null)
            throw new CliException(CliFault.Usage("--query reads files, not standard input."));
        var options = path == "-" ? new EventFileOptions("standard input", [])
            : new EventFileOptions(path, Files(path, Path.GetFullPath(path, context.Environment.WorkingFolder)));
        return options with
        {
            Text = table.Read(parsed),
            Query = query,
            Key = parsed.GetValue(_key),
            Time = time,
            Count = parsed.GetValue(_count) ?? long.MaxValue,
        };
    }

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
        return files.Length > 0 ? files : throw new CliException(
            CliFault.NotFound($"No Parquet files found in folder {shown}. For other formats, specify a single file."));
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
