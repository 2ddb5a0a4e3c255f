using System.Security.Cryptography;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Loads shards of prepared samples. What was damaged or lost is made again from the dataset.</summary>
public sealed class SampleStore(IObjectStore store, SamplePreparer preparer)
{
    /// <summary>The samples of a shard.</summary>
    internal async Task<Samples> LoadAsync(TrainingPlan plan, JobRun run, DataShard shard, CancellationToken cancellationToken)
    {
        var samples = SampleReader.Empty(plan.Spec.Data);
        var strings = plan.Spec.Data.NeedsStrings ? new Dictionary<double, string>() : null;
        samples.Strings = strings;
        foreach (var piece in shard.Pieces)
        {
            var bytes = await ReadAsync(run, piece, cancellationToken);
            if (bytes is null)
            {
                await preparer.PrepareAsync(plan, run, piece.Task, cancellationToken);
                bytes = await ReadAsync(run, piece, cancellationToken)
                    ?? throw new TrainingException($"{JobFiles.Container}/{run.Data(piece.Task)} is corrupt and cannot be rebuilt: "
                        + "the dataset now returns different rows.", "Submit the job again.");
            }
            var end = (int)Math.Min(bytes.Length, (long)piece.Count * samples.Stride);
            samples.AddBytes(bytes.AsSpan(0, end), piece.Count);
            if (strings is not null)
                StoredStrings.Read(bytes, end, strings);
        }
        InferredLabels.Renumber(samples, plan.Spec.Data.Label);
        return samples;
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
