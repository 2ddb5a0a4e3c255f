namespace Pipeline.Storage;

/// <summary>What a file is to the one that its table has under its name.</summary>
internal enum DeliveryKind
{
    /// <summary>The table has none.</summary>
    New,

    /// <summary>It has the content that was loaded, so it adds nothing.</summary>
    Same,

    /// <summary>Its rows take the place of the earlier file's.</summary>
    Correction,

    /// <summary>It may be a correction, or another file that only has the same name. Its sender must decide.</summary>
    Conflict,
}
