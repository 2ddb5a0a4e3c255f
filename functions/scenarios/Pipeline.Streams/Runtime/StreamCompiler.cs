using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Checks specs against all that they name, and makes of them what runs.</summary>
internal sealed class StreamCompiler(IEnumerable<IStreamSinkKind> kinds, DatasetCatalog datasets, IRowScorers models, SourceSetup setup,
    IDataPolicy policy, IEnumerable<ProcessFunction> functions)
{
    private readonly List<IStreamSinkKind> _kinds = [.. kinds];

    /// <summary>A spec with the stored names of its reference tables, which it may write in any case.</summary>
    /// <exception cref="SpecException">One of them is ambiguous.</exception>
    public async Task<JsonElement> ResolveDatasetsAsync(JsonElement document, CancellationToken cancellationToken)
    {
        if (document.ValueKind != JsonValueKind.Object || JsonObject.Create(document)!["tables"] is not JsonObject tables) return document;
        foreach (var (table, value) in tables.ToList())
        {
            try
            {
                if (JobNode.TextOf(value) is { } written)
                    tables[table] = await datasets.Names.ResolveAsync(written, cancellationToken) ?? written;
            }
            catch (AmbiguousNameException e)
            {
                throw new SpecException($"/tables/{SpecReader.Escape(table)}", e.Message);
            }
        }

        return JsonSerializer.SerializeToElement(tables.Root);
    }

    /// <summary>A warning for each reference table that is a view over a source, which the stream sees only after a delay.</summary>
    public async Task<List<string>> WarnOfLiveViewsAsync(StreamSpec spec, CancellationToken ct)
    {
        var warnings = new List<string>();
        foreach (var dataset in spec.Tables.Select(table => table.Value).Distinct())
        {
            if (await StreamingViews.FindPartAsync(datasets, dataset, ct) is not { Stream.Kind: StreamPartKind.View }) continue;
            warnings.Add($"The join with '{dataset}' can lose rows: events meet a copy of that view that is seconds old, and "
                + "are not joined again when it changes. Join it in a CREATE MATERIALIZED VIEW or CREATE SINK, which follows it.");
        }

        return warnings;
    }

    /// <summary>Compiles a spec.</summary>
    /// <param name="name">The stream.</param>
    /// <param name="document">The spec.</param>
    /// <param name="pin">The version of its model that it was put with; null where it is put right now.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="generation">The generation whose layout it must have; null for a new one.</param>
    /// <param name="checksOutputs">Whether to check the datasets of its sinks, which a stored stream has passed already.</param>
    /// <param name="replaced">The definition that the spec updates; null for none.</param>
    /// <exception cref="SpecException">It is not valid; all faults at once.</exception>
    public async Task<CompiledStream> CompileAsync(
        string name, JsonElement document, ModelPin? pin, CancellationToken cancellationToken, StreamDefinition? generation = null,
        bool checksOutputs = true, StreamDefinition? replaced = null)
    {
        var faults = new List<SpecFault>();
        var (spec, sinkReaders) = ReadFields(SpecReader.Open(document, faults), name);
        setup.Check(spec, faults);

        var rules = spec.Rules with
        {
            Layout = generation?.StateLayout ?? StateLayout.Current,
            HasEarlierSemantics = (generation ?? replaced) is { HasCurrentSemantics: false } stored
                && document.ValueKind == JsonValueKind.Object && StreamChanges.Same("query", stored.Spec, document),
        };
        if (rules.Layout <= StateLayout.Release16 && spec.Deduplicate?.Within == TimeSpan.MaxValue)
            spec = spec with { Deduplicate = spec.Deduplicate with { Within = TimeSpan.FromMinutes(10) } };
        spec = ChangingSources.Declare(spec with { Rules = rules }, faults);
        var query = await QueryAsync(spec, faults, cancellationToken);
        if (query is not null && ChangingSources.Imply(spec, query) is { } following)
            (spec, query) = (following, await QueryAsync(following, faults, cancellationToken));
        if (query is not null) ChangingSources.Check(spec, query, faults);
        if (query is not null) ViewRules.Check(spec, query, faults);
        var scorer = query is not null && spec.Score is { } score ? await ScorerAsync(score, pin, query, faults, cancellationToken) : null;
        // Without the model, nobody can tell a wrong column of a sink from one of the model's.
        var result = spec.Score is null ? query?.Result : scorer is null ? null : [.. query!.Result, .. scorer.Columns];
        var sinks = new List<IStreamSink>();
        foreach (var (index, sinkReader) in sinkReaders.Index())
        {
            var context = new StreamSinkContext(name, spec.Hub, index, query?.IsWindowed ?? true, result)
            {
                IsTotal = query?.IsTotal ?? false,
                HasKey = query?.Plan.ResultKey is not null,
            };
            if (ReadSink(sinkReader, context) is { } sink)
                sinks.Add(sink);
        }
        var late = spec.Late.Dataset is { } dataset ? LateSink(name, spec, dataset, sinkReaders.Count, faults) : null;
        if (faults.Count == 0 && checksOutputs) await CheckOutputNamesAsync(document, faults, cancellationToken);
        if (faults.Count == 0 && checksOutputs)
        {
            foreach (var (index, sink) in sinks.Index())
                await CheckPseudonymsAsync(sink, result!, $"/sinks/{index}/dataset", faults, cancellationToken);
            if (late is not null) await CheckPseudonymsAsync(late, LateColumns(spec), "/late/dataset", faults, cancellationToken);
        }
        if (faults.Count == 0)
        {
            query = Partitioned(query!, spec, sinks, result!, isSeeded: generation?.CatchUpTo is not null);
            var compiled = new CompiledStream(spec, query, scorer, sinks, late) { Registries = setup.Registries };
            try
            {
                return compiled with { IsConfidential = await policy.EnsureAsync(compiled.Use(name), cancellationToken) };
            }
            catch (DataPolicyException e)
            {
                await compiled.DisposeAsync();
                throw new SpecException("", e.Message, ProblemTypes.Policy);
            }
        }
        scorer?.Dispose();
        foreach (var sink in late is null ? sinks : [.. sinks, late])
            await sink.DisposeAsync();
        throw new SpecException(faults);
    }

    private async Task CheckOutputNamesAsync(JsonElement document, List<SpecFault> faults, CancellationToken cancellationToken)
    {
        foreach (var spellings in StreamDatasets.Of(document).Distinct().GroupBy(dataset => dataset, StringComparer.OrdinalIgnoreCase))
        {
            if (spellings.ToList() is [var one, var other, ..])
                faults.Add(new SpecFault("/sinks", $"The datasets '{one}' and '{other}' differ only by case. Rename one."));
            try
            {
                await datasets.Names.EnsureIsAvailableAsync(spellings.Key, cancellationToken);
            }
            catch (StorageException e) when (!e.IsTransient && !e.IsOutage)
            {
                faults.Add(new SpecFault("/sinks", e.Message));
            }
        }
    }

    private async Task CheckPseudonymsAsync(
        IStreamSink sink, IReadOnlyList<ColumnSchema> columns, string pointer, List<SpecFault> faults, CancellationToken cancellationToken)
    {
        if (sink.Dataset is not { } dataset) return;
        try
        {
            await DatasetPseudonyms.CheckOutputAsync(datasets.Store, dataset, columns, cancellationToken);
        }
        catch (SchemaMismatchException e)
        {
            faults.Add(new SpecFault(pointer, e.Message));
        }
        catch (DataPolicyException)
        {
            // The stream's admission denies it.
        }
    }

    private static StreamQuery Partitioned(
        StreamQuery query, StreamSpec spec, List<IStreamSink> sinks, IReadOnlyList<ColumnSchema> result, bool isSeeded)
    {
        if (spec.Rules.Layout <= StateLayout.Release11 && !isSeeded)
            return query;
        query = query.ForSinks([.. sinks.Where(sink => sink.TakesChanges).Select(sink =>
            sink.Key is { } key ? TotalsChanges.PositionsOf(key, result) : Enumerable.Range(0, result.Count))], isSeeded);
        // Repeated events are hashed by their bytes, which the rows of a handover cannot follow.
        return isSeeded && query.IsTotal && spec is { Deduplicate: not null, PartitionKey: [] } ? query.InOnePartition() : query;
    }

    private async Task<StreamQuery?> QueryAsync(StreamSpec spec, List<SpecFault> faults, CancellationToken cancellationToken)
    {
        var tables = new List<TableSchema>();
        foreach (var (table, dataset) in spec.Tables)
        {
            try
            {
                tables.Add(Schema(table, await datasets.OpenAsync(dataset, cancellationToken)));
            }
            catch (StorageException e) when (e is not (StorageFullException or { IsOutage: true }))
            {
                faults.Add(new SpecFault($"/tables/{table.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal)}", e.Message));
            }
        }
        var sources = spec.Sources;
        foreach (var (index, source) in sources.Index().Where(_ => faults.Count == 0))
        {
            if (source.TimeExpression is not { } expression)
                continue;
            try
            {
                await TimeExpression.CheckAsync(expression, new StreamSource(source.Hub, EventDecoder.ColumnsOf(source), null).ToTable(), cancellationToken);
            }
            catch (SqlException e)
            {
                faults.Add(new SpecFault($"{(index == 0 ? "" : $"/join/{spec.Joins[index - 1].Name.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal)}")}/eventTime", e.Message));
            }
        }
        var function = functions.LastOrDefault(one => SqlNames.Same(one.Name, spec.Rules.Process?.Function ?? ""));
        if (spec.Rules.Process is { } call && function is null)
        {
            faults.Add(new SpecFault("/process/function", $"The app has no process function '{call.Function}'."
                + $"{NearestName.Hint(call.Function, functions.Select(one => one.Name))} Register it with AddProcessFunction."));
        }

        // A query over columns that are not right would only bring faults that are none.
        if (faults.Count > 0)
            return null;
        try
        {
            var query = await StreamQuery.CompileAsync(
                spec.Query,
                [.. sources.Select((s, i) => new StreamSource(KafkaTopic.TableOf(s.Hub), EventDecoder.SchemaOf(s), s.EventTime)
                {
                    Name = i == 0 ? StreamSource.Table : spec.Joins[i - 1].Name, Rules = s.Rules,
                })],
                tables, cancellationToken);
            return function is null ? query : query.Calling(function);
        }
        catch (SqlException e)
        {
            faults.Add(new SpecFault("/query", e.Message) { Code = e.Code == ErrorCodes.NotSupported ? e.Code : null });
        }
        catch (ArgumentException e)
        {
            faults.Add(new SpecFault("", e.Message));
        }
        return null;
    }

    private async Task<IRowScorer?> ScorerAsync(ScoreSpec score, ModelPin? pin, StreamQuery query, List<SpecFault> faults, CancellationToken cancellationToken)
    {
        try
        {
            if (score.Options.OnDrift == ScoreOptions.Fail)
                throw new SpecException("/onDrift", "A stream cannot fail on drift. Use 'notify', which raises an alarm.");
            var scorer = await models.OpenAsync(score with { Version = pin?.Version ?? score.Version }, query.Result, cancellationToken);
            if (pin is null || pin.Fingerprint == scorer.Fingerprint)
                return scorer;
            scorer.Dispose();
            faults.Add(new SpecFault("/score", $"Version {pin.Version} of model '{pin.Model}' is not the one the stream was applied with, which was deleted. Apply the stream again to use this one."));
        }
        catch (SpecException e)
        {
            faults.AddRange(e.Faults.Select(f => f with { Pointer = $"/score{f.Pointer}" }));
        }
        return null;
    }

    private (StreamSpec Spec, IReadOnlyList<SpecReader> Sinks) ReadFields(SpecReader reader, string name)
    {
        if (StreamSpecReader.ReadName(reader) is { } given && given != name)
            reader.Fault("name", $"The URL names the stream '{name}'; omit the field 'name', or use the same name.");
        var spec = StreamSpecReader.Read(reader, setup.Hubs);
        var sinks = reader.Sections("sinks", StreamSpecReader.MaxSinks);
        reader.End();
        return (spec, sinks);
    }

    private IStreamSink? ReadSink(SpecReader reader, StreamSinkContext context)
    {
        var fields = reader.Which([.. _kinds.Select(k => k.Field).Order(StringComparer.Ordinal)]);
        var named = _kinds.Where(k => fields.Contains(k.Field)).ToList();
        if (named.Count != 1)
        {
            var all = string.Join(", ", _kinds.Select(k => k.Field).Order(StringComparer.Ordinal));
            var hint = reader.Names.Select(n => NearestName.Find(n, _kinds.Select(k => k.Field))).FirstOrDefault(n => n is not null) is { } nearest ? $" Did you mean '{nearest}'?" : "";
            reader.Fault(null, named.Count == 0 ? $"A sink needs one of these fields: {all}.{hint}" : $"A sink must have one kind, but has {string.Join(" and ", named.Select(k => k.Field))}. Use a separate sink for each.");
            return null;
        }
        var sink = named[0].Read(reader, context);
        reader.End();
        return sink;
    }

    // The side output is a dataset sink like any other, for the events as they were read.
    private IStreamSink? LateSink(string name, StreamSpec spec, string dataset, int index, List<SpecFault> faults)
    {
        using var document = JsonDocument.Parse(JsonSerializer.Serialize(new Dictionary<string, string> { ["dataset"] = dataset }));
        var columns = LateColumns(spec);
        var own = new List<SpecFault>();
        var sink = ReadSink(SpecReader.Open(document.RootElement.Clone(), own), new StreamSinkContext(name, spec.Hub, index, false, columns));
        faults.AddRange(own.Select(f => f with { Pointer = "/late/dataset" }));
        return sink;
    }

    private static List<ColumnSchema> LateColumns(StreamSpec spec) =>
    [
        .. EventDecoder.SchemaOf(spec).Select(c => c.ToColumn()),
        new(EventBatch.EnqueuedTimeColumn, "TIMESTAMP"), new(EventBatch.SequenceNumberColumn, "BIGINT"),
    ];

    private static TableSchema Schema(string table, Dataset dataset) =>
        dataset.Table(table);
}
