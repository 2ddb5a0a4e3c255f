namespace Pipeline.Api;

/// <summary>Marks a module's exception that an HTTP function reports as 409 Conflict, with the exception's message.</summary>
internal interface IConflict
{
    /// <summary>What to do about it, if the message does not say.</summary>
    string? Advice => null;
}
