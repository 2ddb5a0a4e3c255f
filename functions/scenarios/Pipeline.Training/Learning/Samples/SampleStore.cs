using System.Security.Cryptography;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Loads shards of prepared samples. What was damaged or lost is made again from the dataset.</summary>
public sealed class SampleStore(IObjectStore store, SamplePreparer preparer)
{
    private static readonly SemaphoreSlim s_rebuilding = new(1);

    /// <summary>The samples of a shard.</summary>
    internal async Task<Samples> LoadAsync(TrainingPlan plan, JobRun run, DataShard shard, CancellationToken cancellationToken)
    {
        var samples = SampleReader.Empty(plan.Spec.Data);
        var hasFileNames = plan.Spec.Data.Image is not null && shard.Pieces.Count == 1;
        var strings = plan.Spec.Data.NeedsStrings || hasFileNames ? new Dictionary<double, string>() : null;
        samples.Strings = strings;
        samples.Reset(shard.Count());
        foreach (var piece in shard.Pieces)
        {
            var bytes = await ReadOrRebuildAsync(plan, run, piece, cancellationToken);
            var end = Decode(piece, bytes, samples);
            if (strings is not null)
                StoredStrings.Read(bytes, end, strings);
        }
        InferredLabels.Renumber(samples, plan.Spec.Data.Label);
        return samples;
    }

    /// <summary>The samples of one piece.</summary>
    internal Task<Samples> LoadAsync(TrainingJob job, DataPiece piece, CancellationToken ct)
    {
        // The caller goes through many pieces, one at a time.
        if (job.Plan.IsStreamed) LargeArrays.Collect();
        return LoadAsync(job.Plan, job.Run, new DataShard("", [piece]), ct);
    }

    /// <summary>Reads a block into a buffer of its length; false if it is missing or corrupt.</summary>
    internal async Task<bool> TryReadAsync(JobRun run, SampleBlock block, int stride, Memory<byte> buffer, CancellationToken ct)
    {
        try
        {
            var offset = block.Piece.Offset + SampleBlocks.OffsetOf(block, stride);
            var read = await store.ReadRangeAsync(JobFiles.Container, run.Data(block.Piece.Task), offset, buffer, null, ct);
            return read == buffer.Length && SampleBlocks.IsIntact(buffer.Span);
        }
        catch (ObjectNotFoundException)
        {
            return false;
        }
    }

    /// <summary>The bytes of a piece.</summary>
    internal async Task<byte[]> ReadOrRebuildAsync(TrainingPlan plan, JobRun run, DataPiece piece, CancellationToken ct)
    {
        if (await ReadAsync(run, piece, ct) is { } bytes)
            return bytes;
        // The pieces of all shards are lost together.
        await s_rebuilding.WaitAsync(ct);
        try
        {
            if (await ReadAsync(run, piece, ct) is null)
                await preparer.PrepareAsync(plan, run, piece.Task, ct);
        }
        finally
        {
            s_rebuilding.Release();
        }
        return await ReadAsync(run, piece, ct) ?? throw new TrainingException(
            $"{JobFiles.Container}/{run.Data(piece.Task)} is corrupt and cannot be rebuilt: the dataset now returns different rows.",
            "Submit the job again.");
    }

    // Returns where the samples end.
    private static int Decode(DataPiece piece, byte[] bytes, Samples samples)
    {
        if (piece.BlockSize == 0)
        {
            var length = (int)Math.Min(bytes.Length, (long)piece.Count * samples.Stride);
            samples.AddBytes(bytes.AsSpan(0, length), piece.Count);
            return length;
        }
        var end = 0;
        foreach (var length in SampleBlocks.Of(piece).Select(block => SampleBlocks.LengthOf(block.Count, samples.Stride)))
        {
            SampleBlocks.Decode(bytes.AsSpan(end, length), samples);
            end += length;
        }
        return end;
    }

    private async Task<byte[]?> ReadAsync(JobRun run, DataPiece piece, CancellationToken cancellationToken)
    {
        var bytes = new byte[piece.Length];
        try
        {
            var read = await store.ReadRangeAsync(JobFiles.Container, run.Data(piece.Task), piece.Offset, bytes, null, cancellationToken);
            return read == bytes.Length && Convert.ToHexStringLower(SHA256.HashData(bytes)) == piece.Checksum ? bytes : null;
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
    }
}
