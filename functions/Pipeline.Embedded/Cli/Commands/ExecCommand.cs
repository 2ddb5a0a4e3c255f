using System.CommandLine;
using System.Text.Json;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Jobs;
using Pipeline.Monitoring;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>exec -- PROGRAM ARGUMENTS</c>: a command job, with its output shown live and its files saved here.</summary>
internal sealed class ExecCommand : Verb
{
    // A quiet program is polled less often: ranks that use every core wait for each other whenever one is interrupted.
    private static readonly TimeSpan s_minPollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_maxPollInterval = TimeSpan.FromSeconds(2);
    private static readonly JsonSerializerOptions s_indented = new(StoredJson.Options) { WriteIndented = true };

    private readonly ExecOptions _options = new();
    private readonly Option<bool> _printSpec = new("--print-spec") { Description = "Print the job's spec instead of running it" };

    public ExecCommand()
        : base("exec", "Run a program of your own for each of many inputs, or as MPI or PyTorch ranks")
    {
        _options.AddTo(this);
        Options.Add(_printSpec);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("exec --each 'reads/*.fastq' --artifact 'out/*' -- ./align {file} --to out/", "run a program for each file, and save its files"),
        ("exec --ranks 4 --mpi -- ./ocean params.nml", "run an MPI program"),
        ("exec --ranks 2 --torch -- python train.py --epochs 5", "run a PyTorch script under torchrun"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var document = _options.Read(parsed, context.Environment.WorkingFolder);
        if (parsed.GetValue(_printSpec))
        {
            context.Out.Writer.WriteLine(JsonSerializer.Serialize(document, s_indented));
            return;
        }
        var json = JsonSerializer.SerializeToUtf8Bytes(document, StoredJson.Options);
        var spec = new SpecFile(json, SpecJson.Parse(json), context.Environment.WorkingFolder);
        await using var app = await context.ConnectAsync(startsPrograms: true);
        spec = await NearbyData.UploadMissingAsync(context, app.Client, spec);
        context.Interrupted.ThrowIfCancellationRequested();
        var id = (await app.Client.SubmitAsync(spec.Json, CancellationToken.None)).Id;

        var job = await FollowAsync(context, app, id);
        var statistics = job.Output!.Statistics;
        if (document["artifacts"] is not null || document["stdout"] is not null)
            await new ReturnedFiles(context, app.Client, id, ".").SaveAsync();
        if (statistics["failed"] > 0)
            context.Note(
                $"Warning: {Shown.Number(statistics["failed"])} of {Shown.Count(statistics["tasks"], "task")} failed. See: result {id}");
        if (context.Settings.Output != OutputFormat.Table)
            JobText.Answer(context, job);
        context.Note(JobText.Summary(job));
    }

    private static async Task<JobView> FollowAsync(CliContext context, AppConnection app, string id)
    {
        // A progress bar would be drawn over the program's lines.
        var quiet = new CliContext(context.Environment, context.Settings with { Quiet = true });
        var (running, printed) = (JobRunner.WaitOrCancelAsync(quiet, app, id), new HashSet<string>());
        try
        {
            for (var (isOver, interval) = (false, s_minPollInterval); !isOver;)
            {
                var (pause, before) = (Task.Delay(interval, context.Time, CancellationToken.None), printed.Count);
                isOver = await Task.WhenAny(running, pause) == running;
                await PrintAsync(context, app.Client, id, printed);
                interval = printed.Count > before ? s_minPollInterval : interval * 2 < s_maxPollInterval ? interval * 2 : s_maxPollInterval;
            }
        }
        catch (Exception e) when (e is CliException or OperationCanceledException)
        {
            if (!context.Interrupted.IsCancellationRequested)
                context.Note($"The program's output is not shown any further. See: logs {id} --follow");
        }
        return await running;
    }

    private static async Task PrintAsync(CliContext context, PipelineClient client, string id, HashSet<string> printed)
    {
        var log = await client.GetJobLogAsync(id, JobLogFunctions.DefaultTop, context.Interrupted);
        if (HasGap())
            log = await client.GetJobLogAsync(id, JobLogFunctions.MaxTop, context.Interrupted);
        if (HasGap())
            context.Error.WriteLine("Some output is not shown. To keep all of it, use --stdout FILE.");
        foreach (var entry in log.Entries.Where(
            entry => printed.Add(entry.Id) && entry is { Status: null, Task: not null, Message: not null }))
        {
            var terminal = entry.Stream == TaskLog.Stdout && context.Settings.Output == OutputFormat.Table ? context.Out : context.Error;
            if (entry.Stream is null)
                context.Note(Shown.Text($"{entry.Task}: {entry.Message}"));
            else
                terminal.Writer.WriteLine(
                    terminal.IsTerminal ? string.Join('\t', entry.Message!.Split('\t').Select(Shown.Text)) : entry.Message);
        }
        await context.Out.Writer.FlushAsync(context.Interrupted);

        bool HasGap() => log.Truncated && !printed.Contains(log.Entries[0].Id);
    }
}
