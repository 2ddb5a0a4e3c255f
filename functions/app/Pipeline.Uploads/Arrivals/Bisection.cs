using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Commits files that nobody waits for, so that a bad one holds up no other: all at once, or else in halves.</summary>
internal static class Bisection
{
    /// <summary>Whether an error would come again with the same files.</summary>
    public static bool IsRejection(Exception error) =>
        error is ICodedError coded and not (StorageException { IsUnavailable: true } or DataPolicyException)
        && !ErrorCodes.IsTransient(coded.Code);

    public static async Task CommitAsync<T>(T[] files, Func<T[], Task> commit, Func<T, Exception, Task> reject)
    {
        if (files.Length == 0) return;
        try
        {
            await commit(files);
        }
        catch (Exception e) when (IsRejection(e) && files is [var file])
        {
            await reject(file, e);
        }
        catch (Exception e) when (IsRejection(e))
        {
            await CommitAsync(files[..(files.Length / 2)], commit, reject);
            await CommitAsync(files[(files.Length / 2)..], commit, reject);
        }
    }
}
