namespace Pipeline.Training;

/// <summary>Has oneDNN, which computes PyTorch's convolutions, choose its kernels on one thread at a time.</summary>
/// <remarks>It chooses them when it meets a shape for the first time, and keeps them for all threads. What it goes by is shared too, and
/// changes while it chooses (<c>brg_blocking_t::L2</c> in oneDNN 3.7 to 3.11): of two threads that choose at once one may pick another
/// kernel, which the other then runs with the scratch memory of its own choice. That is too little or none, and ends the process. So the
/// first pass over a shape runs alone; all others find their kernels there, and run side by side.</remarks>
internal static class ConvolutionKernels
{
    // oneDNN keeps 1,024 kernels, and forgets those that were not used for longest. A convolution takes a few, with the copies into other
    // layouts around it: these are more than were ever seen.
    private const int Kept = 1_000;
    private const int OfPrediction = 4;
    private const int OfGradient = 16;

    private static readonly ReaderWriterLockSlim s_passes = new();
    private static readonly HashSet<(Network Network, long Samples, bool Learns)> s_known = [];
    private static int s_kernels;

    /// <summary>Runs a pass of a network: side by side with others, unless it is the first of its shape.</summary>
    /// <param name="network">The network.</param>
    /// <param name="samples">How many samples it looks at.</param>
    /// <param name="learns">Whether gradients are computed.</param>
    /// <param name="pass">The pass.</param>
    public static T Run<T>(Network network, long samples, bool learns, Func<T> pass)
    {
        if (network.ConvolutionCount == 0)
            return pass();
        var shape = (network, samples, learns);
        while (true)
        {
            s_passes.EnterReadLock();
            try
            {
                if (s_known.Contains(shape))
                    return pass();
            }
            finally
            {
                s_passes.ExitReadLock();
            }
            s_passes.EnterWriteLock();
            try
            {
                // Whoever waited behind the first goes on side by side.
                if (!s_known.Contains(shape))
                    return First(shape, pass);
            }
            finally
            {
                s_passes.ExitWriteLock();
            }
        }
    }

    private static T First<T>((Network Network, long Samples, bool Learns) shape, Func<T> pass)
    {
        var kernels = shape.Network.ConvolutionCount * (shape.Learns ? OfGradient : OfPrediction);
        if (s_kernels + kernels > Kept)
        {
            s_known.Clear();
            s_kernels = 0;
        }
        var result = pass();
        s_kernels += kernels;
        if (s_kernels <= Kept)
            s_known.Add(shape);
        return result;
    }
}
