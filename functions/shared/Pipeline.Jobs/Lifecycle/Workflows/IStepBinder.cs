using Pipeline.Sql;

namespace Pipeline.Jobs;

/// <summary>Checks a step against the columns that its inputs will have when it runs.</summary>
internal interface IStepBinder
{
    /// <summary>Returns the columns of the step's output; null if they cannot be told.</summary>
    /// <param name="job">The step's job, which has been validated as far as that is possible now.</param>
    /// <param name="written">The columns of the datasets that earlier steps write; null where they cannot be told.</param>
    /// <param name="faults">Collects the errors that the step is sure to have.</param>
    /// <param name="ct">Cancels the work.</param>
    Task<IReadOnlyList<ColumnSchema>?> BindAsync(
        JobSpec job, IReadOnlyDictionary<string, IReadOnlyList<ColumnSchema>?> written, List<SpecFault> faults, CancellationToken ct);
}
