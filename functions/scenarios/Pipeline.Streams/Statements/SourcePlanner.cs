using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Checks a source, and fixes its columns: as declared, from its schema registry, or from its latest events.</summary>
internal sealed class SourcePlanner(StreamCompiler compiler, SourceSetup setup, IPartitionLog log, TimeProvider time)
{
    private const int SampleSize = 1_000;
    private const string Declare = "Declare the columns, as in CREATE SOURCE clicks (page STRING, time TIMESTAMP) WITH (…).";

    /// <summary>The spec of a stream that only reads a source.</summary>
    public static JsonElement SpecOf(JsonObject options)
    {
        var spec = options.DeepClone();
        spec["query"] = $"SELECT * FROM {StreamSource.Table}";
        return JsonSerializer.SerializeToElement(spec);
    }

    /// <summary>The source as it is stored. One that replaces another without declaring columns keeps those.</summary>
    /// <exception cref="SpecException">It is not valid.</exception>
    public async Task<StreamPart> PlanAsync(StreamPart source, StreamPart? replaced, List<string> notices, CancellationToken ct)
    {
        var options = source.ReadOptions();
        var isDeclared = options.ContainsKey("columns");
        var origin = options.ContainsKey("registry") ? "from its schema" : "as before";
        if (!isDeclared && !options.ContainsKey("registry") && !TryKeepColumns(options, replaced))
            origin = $"inferred from {await InferAsync(options, ct):N0} events, and now fixed";

        options = JsonObject.Create(await setup.ResolveAsync(JsonSerializer.SerializeToElement(options), ct))!;
        await using var compiled = await CompileAsync(options, ct);
        var spec = StreamSpecReader.Read(SpecReader.Open(SpecOf(options), []), setup.Hubs);
        var newHubs = await setup.PrepareAsync(compiled, isTrial: true, ct);
        notices.AddRange(newHubs.Select(hub => setup.DescribeNew(hub).Trim()));
        if (!isDeclared) notices.Add($"The columns are {origin}: {string.Join(", ", spec.Columns.Select(c => $"{c.Name} {c.Type}"))}.");
        else if (spec is { Registry: null, Format.IsDebezium: false }) notices.AddRange(Compare(spec, await SampleAsync(spec.Hub, ct)));
        return source with
        {
            Options = options.ToJsonString(),
            Columns = [.. EventDecoder.SchemaOf(spec).Select(column => column.ToColumn())],
            Hubs = [spec.Hub],
        };
    }

    /// <summary>The columns of a spec's result.</summary>
    /// <exception cref="SpecException">It is not valid.</exception>
    public async Task<IReadOnlyList<ColumnSchema>> DescribeAsync(JsonObject spec, CancellationToken ct)
    {
        await using var compiled = await compiler.CompileAsync("view", JsonSerializer.SerializeToElement(spec), null, ct);
        return compiled.Result;
    }

    /// <summary>Creates the source's hub, if that is a new local one.</summary>
    public async Task CreateHubAsync(StreamPart source, CancellationToken ct)
    {
        await using var compiled = await CompileAsync(source.ReadOptions(), ct);
        await setup.PrepareAsync(compiled, isTrial: false, ct);
    }

    private static bool TryKeepColumns(JsonObject options, StreamPart? replaced)
    {
        if (replaced?.ReadOptions() is not { } stored) return false;
        options["columns"] = stored["columns"]!.DeepClone();
        if (stored["format"] is { } format) options["format"] ??= format.DeepClone();
        return true;
    }

    private static IEnumerable<string> Compare(StreamSpec spec, IReadOnlyList<StreamEvent> sample)
    {
        var (batch, rejected) = EventRows.Read(spec, sample);
        if (rejected > 0) yield return $"{rejected:N0} of the latest records do not fit these columns, and would be dead letters.";
        if (batch.Count == 0) yield break;
        var fields = EventShape.Of(sample).Columns.Select(field => field.Name).Except(spec.Columns.Select(column => column.Name)).ToList();
        foreach (var name in batch.Columns.Where(column => !column.HasValue()).Select(column => column.Name))
            yield return $"None of the latest {batch.Count:N0} events has a value for '{name}'.{NearestName.Hint(name, fields)}";
    }

    private Task<CompiledStream> CompileAsync(JsonObject options, CancellationToken ct) =>
        compiler.CompileAsync("source", SpecOf(options), null, ct);

    // Returns the size of the sample.
    private async Task<int> InferAsync(JsonObject options, CancellationToken ct)
    {
        var spec = ReadConnection(options);
        if (spec.Format.IsDebezium) throw new SpecException("", $"Debezium's values do not show their types. {Declare}");
        var sample = await SampleAsync(spec.Hub, ct);
        if (sample.Count == 0) throw new SpecException("", $"'{spec.Hub}' has no events to take the columns from. {Declare}");
        var shape = EventShape.Of(sample);
        if (shape.Format != spec.Format || shape.Format is { IsCsv: true, Header: false })
            throw new SpecException("", $"Columns are inferred from JSON objects, or from CSV with a header and its format. {Declare}");

        var eventTime = JobNode.TextOf(options["eventTime"]) ?? "";
        var nested = shape.Format.IsCsv ? [] : NestedTypes.Infer(sample);
        options["columns"] = new JsonObject(shape.Columns.Select(column => KeyValuePair.Create(column.Name,
            (JsonNode?)(SqlNames.Same(column.Name, eventTime) ? "TIMESTAMP" : nested.GetValueOrDefault(column.Name, column.Type)))));
        return sample.Count;
    }

    // The other options cannot be checked without the columns.
    private StreamSpec ReadConnection(JsonObject options)
    {
        var faults = new List<SpecFault>();
        var spec = StreamSpecReader.Read(SpecReader.Open(SpecOf(options), faults), setup.Hubs);
        setup.Check(spec, faults);
        faults.RemoveAll(fault => fault.Pointer.Split('/') is not [_, "hub" or "kafka" or "topic" or "format", ..]);
        return faults.Count == 0 ? spec : throw new SpecException(faults);
    }

    private async Task<IReadOnlyList<StreamEvent>> SampleAsync(string hub, CancellationToken ct) =>
        setup.IsNew(hub) ? [] : await new HubTail(log, time).ReadLatestAsync(hub, SampleSize, ct);
}
