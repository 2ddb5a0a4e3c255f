using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Members and their tasks in each output format.</summary>
internal static class ClusterText
{
    public static void Answer(CliContext context, ClusterView cluster)
    {
        context.Answer(cluster, CliJson.Readable.ClusterView, (writer, _) => WriteCsv(writer, cluster.Members), _ =>
        {
            if (cluster.Members.Count > 0)
                context.WriteTable(Table(cluster.Members));
            if (cluster.Members.SelectMany(member => member.Tasks).ToList() is not { Count: > 0 } running)
                return;
            context.Out.WriteLine("");
            context.WriteTable(Table(running, context.Time));
        });
        if (cluster.Members.Count == 0)
            context.Note("This app is not a cluster. Start its instances with 'serve --cluster'.");
        foreach (var warning in cluster.Warnings)
            context.Note(Shown.Text(warning));
    }

    public static void Answer(CliContext context, MemberTaskList list)
    {
        context.AnswerList(
            list, CliJson.Readable.MemberTaskList, (writer, _) => WriteCsv(writer, list.Tasks), Table(list.Tasks, context.Time),
            none: "No cluster member has run a task of this job.");
        if (list.Truncated)
            context.Note("Older tasks are not shown; --top N shows more.");
    }

    public static void Answer(CliContext context, HubMove move)
    {
        List<string?[]> rows = [.. move.Streams.SelectMany(stream => stream.Partitions.Select(last => new[]
            { stream.Name, last.Hub, CsvText.Number(last.Partition), CsvText.Number(last.SequenceNumber), Utc(last.EnqueuedAt) }))];
        string[] columns = ["stream", "hub", "partition", "sequenceNumber", "enqueuedAt"];
        context.Answer(move, CliJson.Readable.HubMove, (writer, _) => CsvText.Write(writer, columns, rows, row => row), _ =>
        {
            context.Out.WriteLine($"Member {move.Member} hosts the event hubs. Resumed {Shown.Count(move.Streams.Count, "stream")}.");
            if (rows.Count == 0)
                return;
            context.Out.WriteLine("These are the last events that were processed. Later ones in the old hubs are lost; send them again:");
            context.WriteTable(TextTable.Of(
                [new("stream"), new("hub"), new("partition"), new("event"), new("enqueued")], rows, row => [.. row.OfType<string>()]));
        });
        foreach (var stream in move.Streams.Where(stream => stream.LostShuffleMessages > 0))
        {
            context.Note($"Stream {stream.Name} has lost up to {Shown.Count(stream.LostShuffleMessages, "message")} of its shuffle, so its "
                + "results may also lack some events before these.");
        }
    }

    private static TextTable Table(IReadOnlyList<ClusterMember> members) => TextTable.Of(
        [new("member"), new("status"), new("roles"), new("holds"), new("tasks"), new("version"), new("url"), new("labels")],
        members,
        m =>
        [
            m.Name, m.Status.ToString(), string.Join(',', m.Roles), string.Join(',', m.Leases),
            m.Slots > 0 ? $"{Shown.Number(m.Tasks.Count)}/{Shown.Number(m.Slots)}" : "", m.Version, m.Url,
            string.Join(',', m.Labels ?? []),
        ]);

    private static TextTable Table(IReadOnlyList<MemberTask> tasks, TimeProvider time) => TextTable.Of(
        [new("task"), new("member"), new("status"), new("duration"), new("started"), new("job")],
        tasks,
        t =>
        [
            $"{t.Activity} #{CsvText.Number(t.Number)}", t.Member, t.Status.ToString(),
            Shown.Duration(t.Milliseconds is { } ms ? TimeSpan.FromMilliseconds(ms) : (time.GetUtcNow() - t.StartedAt).Duration()),
            Shown.Moment(t.StartedAt, time.LocalTimeZone), t.Job ?? "",
        ]);

    private static void WriteCsv(TextWriter writer, IEnumerable<ClusterMember> members) => CsvText.Write(
        writer,
        ["name", "status", "roles", "leases", "runningTasks", "slots", "version", "url", "startedAt", "seenAt"],
        members,
        m =>
        [
            m.Name, m.Status.ToString(), string.Join(' ', m.Roles), string.Join(' ', m.Leases), CsvText.Number(m.Tasks.Count),
            CsvText.Number(m.Slots), m.Version, m.Url, Utc(m.StartedAt), Utc(m.SeenAt),
        ]);

    private static void WriteCsv(TextWriter writer, IEnumerable<MemberTask> tasks) => CsvText.Write(
        writer,
        ["job", "activity", "number", "member", "status", "startedAt", "milliseconds"],
        tasks,
        t =>
        [
            t.Job, t.Activity, CsvText.Number(t.Number), t.Member, t.Status.ToString(), Utc(t.StartedAt),
            t.Milliseconds is { } ms ? CsvText.Number(ms) : null,
        ]);

    private static string Utc(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
