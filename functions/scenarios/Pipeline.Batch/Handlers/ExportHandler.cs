using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles COPY TO. The <see cref="ExportTarget"/> writes its file.</summary>
internal sealed class ExportHandler(CopyStatement copy) : StatementHandler
{
    public static IReadOnlyList<StatementForm> Forms =>
        [new("COPY (FROM t) TO 'lake:t.csv'", "Exports rows to a CSV, Parquet or Excel file behind a connection.", Pages.CopyTo)];

    // DuckDB rejects anything but a query in its place.
    private QueryHandler Query => field ??= For(StatementParser.Classify(copy.Query)) as QueryHandler ?? QueryHandler.Instance;

    public override string CommandOf(BatchSpec spec) => "COPY";

    public override BatchSpec Bind(BatchSpec spec, IReadOnlyList<KeyValuePair<string, JsonElement>> parameters, List<SpecFault> faults) =>
        Query.Bind(BatchExport.Apply(spec, copy, parameters), parameters, faults);

    public override DataUse UseOf(BatchSpec spec, DataUse use) => Query.UseOf(spec, use) with
    {
        LeavesBy = [$"{spec.Export}"],
        WrittenConnections = [DataUse.Connection(spec.Export!.File.Connection)],
    };

    public override string? OutlineOf(BatchSpec spec) => Query.OutlineOf(spec);

    public override Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct) =>
        Query.PlanAsync(lowering, job, ct);
}
