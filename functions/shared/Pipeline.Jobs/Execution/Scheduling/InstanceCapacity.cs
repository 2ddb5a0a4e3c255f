namespace Pipeline.Jobs;

/// <summary>What the programs on one of several instances have reserved.</summary>
/// <param name="size">Its cores and memory.</param>
/// <param name="slots">A member's slots; null where the host alone limits the tasks.</param>
internal sealed class InstanceCapacity(Resources size, int? slots = null)
{
    private readonly Lock _gate = new();
    private Resources _free = size;
    private int _programs;

    /// <summary>Raised when a task did not fit, so that the instance can let the others poll the queue first.</summary>
    public event Action? Refused;

    /// <param name="needs">What the task reserves.</param>
    /// <param name="isFirst">Whether its job has no running task, and so may use the spare slot.</param>
    public bool TryReserve(Resources needs, bool isFirst)
    {
        lock (_gate)
        {
            if (needs.FitsIn(_free) && (slots is null || _programs < slots + (isFirst ? 1 : 0)))
            {
                _free -= needs;
                _programs++;
                return true;
            }
        }
        NoteRefusal();
        return false;
    }

    /// <summary>Says that a task was left to another instance.</summary>
    public void NoteRefusal() => Refused?.Invoke();

    public void Release(Resources needs)
    {
        lock (_gate)
        {
            _free += needs;
            _programs--;
        }
    }
}
