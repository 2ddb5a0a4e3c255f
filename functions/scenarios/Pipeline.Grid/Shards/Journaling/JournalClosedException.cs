namespace Pipeline.Grid.Journaling;

/// <summary>A journal takes no more entries. The call may have had its effect, and is repeated elsewhere.</summary>
internal sealed class JournalClosedException() : Exception("The journal is closed.");
