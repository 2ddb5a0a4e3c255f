using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The envelope that the specs of all kinds share, and the document itself.</summary>
/// <param name="Kind">Which kind of job.</param>
/// <param name="Name">What people call it: 1 to 100 characters, for instance <c>flights-by-month</c>.</param>
/// <param name="Id">The job's id if the sender chooses it; null lets the app choose.</param>
/// <param name="Document">The whole document.</param>
public sealed record JobSpec(string Kind, string Name, string? Id, JsonElement Document)
{
    // What was made of the document, by type.
    private readonly ConcurrentDictionary<Type, object> _made = new();

    /// <summary>The faults of the envelope, which are told together with those that the kind finds in the rest.</summary>
    internal IReadOnlyList<SpecFault> Faults { get; private init; } = [];

    /// <summary>When the job runs by itself; null where it runs once.</summary>
    public JobSchedule? Schedule { get; private init; }

    /// <summary>Whose days its dates are.</summary>
    internal IanaZone Zone { get; private init; } = IanaZone.Utc;

    /// <summary>Its weight among its owner's jobs: see <see cref="JobShare"/>. Null for the default.</summary>
    internal int? Priority { get; private init; }

    /// <summary>The names that its admission has resolved; null before that. A job that runs in its request reuses the probes.</summary>
    internal DatasetCatalog? Catalog { get; set; }

    /// <summary>That catalog, which is made of the app's if there is none yet.</summary>
    internal DatasetCatalog CatalogOf(DatasetCatalog datasets) => Catalog ??= datasets.ForStatement();

    /// <summary>Reads the JSON and the envelope; the kind reads the rest, and <see cref="Read"/> gives it the envelope's faults.</summary>
    /// <exception cref="SpecException">It is not JSON, is too large, or of no known kind.</exception>
    /// <param name="json">The document, JSON in UTF-8.</param>
    /// <param name="kinds">The known kinds; null where the document was accepted before.</param>
    public static JobSpec Parse(ReadOnlyMemory<byte> json, IReadOnlyCollection<string>? kinds)
    {
        var root = SpecJson.Parse(json);
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(root, faults);
        var fields = Declare(new SpecTable(), kinds);
        var (kind, name, id) = ReadEnvelope(reader, fields);
        var (schedule, zone) = ReadSchedule(reader, fields);
        var priority = reader.Read(fields.Priority);
        if (kind is null)
            throw new SpecException(faults);
        return new JobSpec(kind, name ?? "", id, root)
        {
            Faults = faults,
            Schedule = schedule,
            Zone = zone,
            Priority = priority,
        };
    }

    /// <summary>The spec of one run: without a schedule, and with dates in the place of <c>{today}</c> and the like. It gives the same rows whenever it runs.</summary>
    /// <param name="moment">The present, or the time that the run was scheduled for.</param>
    internal JobSpec At(DateTimeOffset moment)
    {
        var document = JsonObject.Create(Document)!;
        var faults = Faults.ToList();
        // Without a schedule, a backfill runs a spec at each midnight.
        var times = Schedule is { } own && JobSchedule.Fault(own.Cron) is null ? own : new JobSchedule("0 0 * * *", Zone.Id, 1);
        var changed = new DateTexts(moment, Zone, times, faults).Resolve(document);
        if (Schedule is not null)
            changed = document.Remove("schedule") | document.Remove("catchUp") | changed;
        if (!changed && faults.Count == Faults.Count)
            return this;
        return new JobSpec(Kind, Name, Id, JsonSerializer.SerializeToElement(document))
        {
            Faults = faults,
            Zone = Zone,
            Priority = Priority,
        };
    }

    /// <summary>What was made of the spec before; null where nothing of that type was.</summary>
    internal T? Find<T>()
        where T : class => _made.TryGetValue(typeof(T), out var made) ? (T)made : null;

    /// <summary>Keeps what was made of the spec for whoever needs it next, as submitting a job and starting it do.</summary>
    internal T Keep<T>(T made)
        where T : class
    {
        _made[typeof(T)] = made;
        return made;
    }

    /// <summary>Reads the spec unless that was done before.</summary>
    internal T Once<T>(Func<JobSpec, T> read)
        where T : class => Find<T>() ?? Keep(read(this));

    /// <summary>Starts the table of a kind's fields with those of the envelope.</summary>
    /// <param name="kind">The kind, for instance <c>batch</c>.</param>
    /// <param name="about">What such a job is.</param>
    public static SpecTable Fields(string kind, string about)
    {
        var table = SpecTable.OfDocument(about);
        Declare(table, [kind]);
        return table;
    }

    private static Envelope Declare(SpecTable table, IReadOnlyCollection<string>? kinds) => new(
        kinds is null ? table.Text("kind", required: true) : table.Choice("kind", kinds, "The kind of job.", required: true),
        table.Text("name", "The job's display name.", required: true, maxLength: 100),
        table.Text("id", "The job's id: letters, digits, '-' and '_'. It must be unique. Generated by default.", maxLength: JobId.MaxLength),
        table.Cron("schedule",
            "Runs the job automatically on a schedule: a cron expression (minute hour day month weekday) such as '0 6 * * *'."),
        table.Text("timeZone", "The time zone of the schedule and of dates such as {today}: an IANA name such as Europe/Berlin. UTC by default.", maxLength: 100),
        table.Integer("catchUp", 1, 1_000, 30,
            "With a schedule: the maximum number of missed runs to catch up after downtime, keeping the latest."),
        table.Integer("priority", -JobShare.MaxPriority, JobShare.MaxPriority,
            "Ten points double the job's part of its owner's slots. In a grid project, higher priorities run first. Default: 0."));

    private static (string? Kind, string? Name, string? Id) ReadEnvelope(SpecReader reader, Envelope fields)
    {
        var (kind, name, id) = (reader.Read(fields.Kind), reader.Read(fields.Name), reader.Read(fields.Id));
        if (name is not null && name.Any(char.IsControl))
            reader.Fault("name", "Must not contain control characters.");
        if (id is not null && JobId.Fault(id) is { } fault)
            reader.Fault("id", fault);
        return (kind, name, id);
    }

    private static (JobSchedule? Schedule, IanaZone Zone) ReadSchedule(SpecReader reader, Envelope fields)
    {
        var (cron, zone, catchUp) = (JobSchedule.IsIn(reader.Element) ? reader.Read(fields.Schedule) : null, reader.Read(fields.TimeZone) ?? "UTC", reader.Read(fields.CatchUp));
        if (cron is not null && JobSchedule.Fault(cron) is { } cronFault)
            reader.Fault("schedule", cronFault);
        if (JobSchedule.ZoneFault(zone) is { } zoneFault)
        {
            reader.Fault("timeZone", zoneFault);
            zone = "UTC";
        }
        return (cron is null ? null : new JobSchedule(cron, zone, catchUp), IanaZone.Find(zone)!);
    }

    /// <summary>Starts to read the fields of a kind's own; the envelope's are known already.</summary>
    /// <param name="faults">Takes the envelope's faults and those that reading finds.</param>
    /// <param name="hasOwnSchedule">Whether the kind has a field 'schedule' of another form.</param>
    public SpecReader Read(List<SpecFault> faults, bool hasOwnSchedule = false)
    {
        faults.AddRange(Faults);
        var reader = SpecReader.Open(Document, faults);
        foreach (var field in new[] { "kind", "name", "id", "timeZone", "catchUp", "priority" })
            reader.PassOver(field);
        if (JobSchedule.IsIn(Document))
            reader.PassOver("schedule");
        else if (!hasOwnSchedule)
            reader.Read(Declare(new SpecTable(), null).Schedule); // It has no such form, and is told so.
        return reader;
    }

    private sealed record Envelope(
        SpecField<string?> Kind, SpecField<string?> Name, SpecField<string?> Id, SpecField<string?> Schedule,
        SpecField<string?> TimeZone, SpecField<int> CatchUp, SpecField<int?> Priority);
}
