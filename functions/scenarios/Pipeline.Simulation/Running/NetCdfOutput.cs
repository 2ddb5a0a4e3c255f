using Pipeline.Jobs;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>Stores each output as a NetCDF record, and concatenates the records when the job ends.</summary>
internal sealed class NetCdfOutput(IObjectStore store, string job, string run)
{
    public async Task AddAsync(SimulationSpec spec, StoredSnapshot output, long step, CancellationToken ct)
    {
        await store.WriteAsync(SimulationFiles.NetCdfHeader(job, run), NetCdfFormat.Header(output.Header, spec.Plan, spec.Program), ct);
        var path = SimulationFiles.NetCdfRecord(job, run, step);
        await store.StreamAsync(JobFiles.Container, path, stream => NetCdfFormat.WriteRecordAsync(stream, output, step, ct), ct);
    }

    /// <summary>Streams the records of these steps into the file, which may exceed memory and disk, and deletes them.</summary>
    public async Task FinishAsync(IReadOnlyList<long> steps, CancellationToken ct)
    {
        var path = SimulationFiles.NetCdf(job, run);
        if (await store.FindAsync(JobFiles.Results, path, ct) is null)
            await store.StreamAsync(JobFiles.Results, path, stream => CopyAsync(steps, stream, ct), ct);
        await store.RemoveAsync(SimulationFiles.NetCdfParts(job, run), null, ct);
    }

    private async Task CopyAsync(IReadOnlyList<long> steps, Stream file, CancellationToken ct)
    {
        var header = await store.ReadAllAsync(JobFiles.Container, SimulationFiles.NetCdfHeader(job, run), ct);
        NetCdfFormat.SetRecordCount(header, steps.Count);
        await file.WriteAsync(header, ct);
        foreach (var step in steps)
        {
            await using var record = await store.OpenReadAsync(JobFiles.Container, SimulationFiles.NetCdfRecord(job, run, step), ct);
            await record.CopyToAsync(file, ct);
        }
    }
}
