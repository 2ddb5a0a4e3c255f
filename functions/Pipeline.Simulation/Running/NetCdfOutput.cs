using System.IO.Pipelines;
using Pipeline.Jobs;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>Stores each output as a NetCDF record, and concatenates the records when the job ends.</summary>
internal sealed class NetCdfOutput(IObjectStore store, string job, string run)
{
    public async Task AddAsync(SimulationSpec spec, Snapshot snapshot, CancellationToken ct)
    {
        var step = snapshot.Superstep * spec.InnerSteps;
        await store.WriteAsync(SimulationFiles.NetCdfRecord(job, run, step), NetCdfFormat.Record(snapshot, step), ct);
        await store.WriteAsync(SimulationFiles.NetCdfHeader(job, run), NetCdfFormat.Header(snapshot, spec.Plan, spec.Program), ct);
    }

    /// <summary>Streams the records of these steps into the file, which may exceed memory and disk, and deletes them.</summary>
    public async Task FinishAsync(IReadOnlyList<long> steps, CancellationToken ct)
    {
        var path = SimulationFiles.NetCdf(job, run);
        if (await store.FindAsync(JobFiles.Results, path, ct) is null)
        {
            var pipe = new Pipe();
            var copying = CopyAsync(steps, pipe.Writer, ct);
            try
            {
                await store.WriteAsync(JobFiles.Results, path, pipe.Reader.AsStream(leaveOpen: true), WriteCondition.None, ct);
            }
            finally
            {
                await pipe.Reader.CompleteAsync();
                await copying;
            }
        }
        await store.RemoveAsync(SimulationFiles.NetCdfParts(job, run), null, ct);
    }

    private async Task CopyAsync(IReadOnlyList<long> steps, PipeWriter writer, CancellationToken ct)
    {
        try
        {
            var header = await store.ReadAllAsync(JobFiles.Container, SimulationFiles.NetCdfHeader(job, run), ct);
            NetCdfFormat.SetRecordCount(header, steps.Count);
            await writer.WriteAsync(header, ct);
            foreach (var step in steps)
            {
                var record = await store.ReadAllAsync(JobFiles.Container, SimulationFiles.NetCdfRecord(job, run, step), ct);
                if ((await writer.WriteAsync(record, ct)).IsCompleted)
                    break;
            }
            await writer.CompleteAsync();
        }
        catch (Exception e)
        {
            // The reader gets the exception, so that no partial file is stored.
            await writer.CompleteAsync(e);
            throw;
        }
    }
}
