using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using Pipeline.Jobs.Exchange;

namespace Pipeline.Training;

/// <summary>Connects LightGBM's data-parallel learner on this thread to the other workers, in place of its own sockets.</summary>
/// <remarks>
/// An exception cannot pass through LightGBM. After one, the operations return harmless values until its call ends, and
/// <see cref="Run"/> throws.
/// </remarks>
internal sealed unsafe partial class LightGbmNetwork : IDisposable
{
    [ThreadStatic]
    private static LightGbmNetwork? s_current;

    private readonly WorkerGroup _group;
    private ExceptionDispatchInfo? _failure;

    public LightGbmNetwork(WorkerGroup group)
    {
        (_group, s_current) = (group, this);
        delegate* unmanaged<byte*, int, int, int*, int*, int, byte*, int, nint*, void> reduceScatter = &ReduceScatter;
        delegate* unmanaged<byte*, int, int*, int*, int, byte*, int, void> allGather = &AllGather;
        Booster.Check(LGBM_NetworkInitWithFunctions(group.Size, group.Rank, (nint)reduceScatter, (nint)allGather));
    }

    /// <summary>Makes a call that may exchange messages. The failure of one takes precedence over what LightGBM makes of it.</summary>
    public static void Run(Action call)
    {
        try
        {
            call();
        }
        finally
        {
            s_current?._failure?.Throw();
        }
    }

    public void Dispose()
    {
        _ = LGBM_NetworkFree();
        s_current = null;
    }

    [UnmanagedCallersOnly]
    private static void ReduceScatter(
        byte* input, int inputSize, int typeSize, int* starts, int* lengths, int count, byte* output, int outputSize, nint* reducer)
    {
        var received = s_current!.TryExchange(peer => new Span<byte>(input + starts[peer], lengths[peer]).ToArray());
        var sum = new Span<byte>(output, lengths[s_current._group.Rank]);
        if (!s_current.HaveLengths(received, _ => lengths[s_current._group.Rank]))
        {
            sum.Clear();
            return;
        }

        received[0].CopyTo(sum);
        var reduce = (delegate* unmanaged<byte*, byte*, int, int, void>)*reducer;
        foreach (var block in received.Skip(1))
        {
            fixed (byte* source = block) reduce(source, output, typeSize, sum.Length);
        }
    }

    [UnmanagedCallersOnly]
    private static void AllGather(byte* input, int inputSize, int* starts, int* lengths, int count, byte* output, int outputSize)
    {
        var own = new Span<byte>(input, inputSize).ToArray();
        var received = s_current!.TryExchange(_ => own);
        var isComplete = s_current.HaveLengths(received, peer => lengths[peer]);
        for (var peer = 0; peer < count; peer++)
            _ = (isComplete ? received[peer] : own).AsSpan().TryCopyTo(new Span<byte>(output + starts[peer], lengths[peer]));
    }

    private byte[][] TryExchange(Func<int, byte[]> messageFor)
    {
        try
        {
            return _failure is null ? _group.AllToAll([.. Enumerable.Range(0, _group.Size).Select(messageFor)]) : [];
        }
        catch (Exception e)
        {
            _failure = ExceptionDispatchInfo.Capture(e);
            return [];
        }
    }

    private bool HaveLengths(byte[][] messages, Func<int, int> lengthOf)
    {
        if (messages.Where((message, peer) => message.Length != lengthOf(peer)).Any())
            _failure = ExceptionDispatchInfo.Capture(new ExchangeException("A worker's message has the wrong length."));
        return _failure is null;
    }

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_NetworkInitWithFunctions(int workers, int rank, nint reduceScatter, nint allGather);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_NetworkFree();
}
