namespace Pipeline.Storage;

/// <summary>Something about stored data stands in the way. The message says what, where, and what to do.</summary>
public class StorageException(string message, Exception? innerException = null) : Exception(message, innerException), ICodedError
{
    /// <summary>True when what stands in the way may pass, so that another try may succeed: a full disk, an account that does not answer.</summary>
    public bool IsTransient { get; internal init; }

    /// <summary>True when it is the store itself that cannot be used, and not one of its objects.</summary>
    public bool IsUnavailable { get; internal init; }

    /// <summary>True for a transient failure of the store. It says nothing about a request, so validation must not catch it.</summary>
    internal bool IsOutage => IsUnavailable && IsTransient;

    /// <summary>One of <see cref="ErrorCodes"/>, if the cause has one of its own.</summary>
    internal string? Code { get; init; }

    /// <summary>The error for a write that another writer has got in the way of.</summary>
    internal static StorageException WriteConflict(string message, bool isTransient = false) =>
        new(message) { Code = ErrorCodes.WriteConflict, IsTransient = isTransient };

    string ICodedError.Code => this switch
    {
        StorageFullException => ErrorCodes.StorageFull,
        { IsTransient: true } => ErrorCodes.Unavailable,
        { Code: { } own } => own,
        DatasetNotFoundException => ErrorCodes.UnknownTable,
        DataPolicyException => ErrorCodes.Forbidden,
        _ => ErrorCodes.Of(InnerException) is { } wrapped && !ErrorCodes.IsTransient(wrapped) ? wrapped : ErrorCodes.InvalidData,
    };
}
