namespace Pipeline.Embedded.Durable;

internal static class InstanceId
{
    private const int MaxLength = 256;

    /// <exception cref="ArgumentException">The id is empty, or one of an entity.</exception>
    public static string Valid(string id)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        return id[0] != '@' ? id : throw new ArgumentException(
            $"'{id}': Instance IDs starting with '@' are reserved for entities, and must not be used for orchestrations.", nameof(id));
    }

    /// <summary>The id of an instance to be started. One that is in the store already may have any.</summary>
    /// <exception cref="ArgumentException">Durable Functions does not allow the id.</exception>
    public static string ValidForStart(string id)
    {
        Valid(id);
        if (id.Length > MaxLength)
            throw new ArgumentException($"The instance ID has {id.Length} characters. Durable Functions allows {MaxLength}.", nameof(id));
        foreach (var c in id.Where(c => c is '/' or '\\' or '#' or '?' || char.IsControl(c)))
        {
            throw new ArgumentException(
                $"The instance ID contains {(char.IsControl(c) ? $"the control character U+{(int)c:X4}" : $"'{c}'")}. Durable Functions "
                + "allows neither /, \\, #, ? nor control characters there: use another character, for example '-'.", nameof(id));
        }

        return id;
    }

    /// <summary>Whether also the Durable Task Scheduler takes the id.</summary>
    public static bool IsPortable(string id) => id.Length <= 100 && id.All(c => c is >= ' ' and <= '~');
}
