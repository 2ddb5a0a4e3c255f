namespace Pipeline.Storage;

/// <summary>For whom the running task reads and writes, so that what it writes can be held to the rules of what its job reads.</summary>
/// <param name="By">Who, for logs.</param>
/// <param name="JobId">The job whose spec says what is read; null where <paramref name="Use"/> does.</param>
/// <param name="Use">What is read; null where it is the job's to say.</param>
internal sealed record DataFlow(string By, string? JobId, DataUse? Use)
{
    private static readonly AsyncLocal<DataFlow?> s_current = new();

    static DataFlow() => Sql.SqlFunctions.IsConfidential = () => Current?.IsConfidential == true;

    /// <summary>Whether data with a policy was opened or written. Errors then go to the store alone: they may quote it, and logs and task hubs are
    /// elsewhere.</summary>
    internal bool IsConfidential { get; private set; }

    /// <summary>Says that the running task works with data that has a policy.</summary>
    internal static void BecomeConfidential() => Current?.IsConfidential = true;

    /// <summary>The flow that the running task belongs to; null where nobody has said.</summary>
    public static DataFlow? Current => s_current.Value;

    /// <summary>Says, to the end of the asynchronous method that calls this, that it works for a job.</summary>
    public static void EnterJob(string jobId)
    {
        if (Current?.JobId == jobId) return;
        s_current.Value = new DataFlow(OfJob(jobId), jobId, null);
    }

    /// <summary>Works for nobody, to the end of the asynchronous method that calls this.</summary>
    internal static void Leave() => s_current.Value = null;

    /// <summary>Says, to the end of the asynchronous method that calls this, what it works for.</summary>
    public static void Enter(DataUse use)
    {
        ArgumentNullException.ThrowIfNull(use);
        Enter(Of(use));
    }

    /// <summary>Enters a flow that was made before, for work that returns to it often.</summary>
    internal static void Enter(DataFlow? flow) => s_current.Value = flow;

    /// <summary>The flow of a use of data.</summary>
    internal static DataFlow Of(DataUse use) => new(use.By, null, use) { IsConfidential = use.IsConfidential };

    /// <summary>A job, as logs call it.</summary>
    public static string OfJob(string jobId) => $"job {jobId}";
}
