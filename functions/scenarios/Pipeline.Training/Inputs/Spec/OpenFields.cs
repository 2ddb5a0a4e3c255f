namespace Pipeline.Training;

/// <summary>The fields that a spec leaves to <see cref="TrainingChoices"/>. Plans store the numbers.</summary>
[Flags]
internal enum OpenFields
{
    None = 0,
    BatchSize = 1,
    Epochs = 2,
    Rate = 4,
    Metrics = 8,

    /// <summary>It is a trial of a search, and gets the same number of epochs as the others.</summary>
    IsTrial = 16,

    Workers = 32,
    Slices = 64,
}
