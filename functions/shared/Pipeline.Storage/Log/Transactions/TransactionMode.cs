namespace Pipeline.Storage;

/// <summary>How a statement runs in a transaction.</summary>
internal enum TransactionMode
{
    /// <summary>No rollback could undo it, so a transaction refuses it.</summary>
    Outside,

    /// <summary>It reads the transaction's changes, and stages nothing.</summary>
    Reads,

    /// <summary>It reads them, and its commit is staged.</summary>
    Stages,
}
