namespace Pipeline.Api;

/// <summary>A document that somebody sent is not valid; all its faults at once.</summary>
public sealed class SpecException : Exception, ICodedError
{
    /// <summary>Makes the exception from the faults, at least one.</summary>
    public SpecException(IReadOnlyList<SpecFault> faults, string type = ProblemTypes.InvalidSpec)
        : base(string.Join(" ", faults.Select(f => f.Pointer.Length == 0 ? f.Detail : $"{f.Pointer}: {f.Detail}")))
    {
        Faults = faults;
        Type = type;
    }

    /// <summary>Makes the exception from one fault.</summary>
    public SpecException(string pointer, string detail, string type = ProblemTypes.InvalidSpec)
        : this([new SpecFault(pointer, detail)], type)
    {
    }

    /// <summary>Makes the exception from another one, whose message and code it keeps.</summary>
    internal SpecException(string pointer, Exception cause)
        : this([SpecFault.From(pointer, cause)])
    {
    }

    /// <summary>Every fault that was found.</summary>
    public IReadOnlyList<SpecFault> Faults { get; }

    /// <summary>One of <see cref="ProblemTypes"/>.</summary>
    public string Type { get; }

    // What was rejected as invalid is not retried, whatever the cause.
    string? ICodedError.Code => Type switch
    {
        ProblemTypes.TooLarge => ErrorCodes.LimitExceeded,
        ProblemTypes.Forbidden or ProblemTypes.Policy => ErrorCodes.Forbidden,
        _ => Faults.Select(fault => fault.Code).FirstOrDefault(code => code is not null && !ErrorCodes.IsTransient(code)),
    };
}
