namespace Pipeline.Storage;

/// <summary>How a statement runs in a transaction.</summary>
internal enum TransactionMode
{
    /// <summary>It takes effect at once, and must not name a table that the transaction has changed.</summary>
    Outside,

    /// <summary>It reads the transaction's changes. Whatever it creates exists at once.</summary>
    Reads,

    /// <summary>It reads them, and its commit is staged.</summary>
    Stages,
}
