using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>A job's execution plan (<c>POST /api/jobs/plan</c>): a DAG of stages.</summary>
/// <param name="Kind">The job's kind.</param>
/// <param name="Name">The job's name.</param>
/// <param name="Summary">A one-sentence summary of the plan.</param>
/// <param name="Stages">The stages, in dependency order.</param>
/// <param name="Tables">The input tables, and how much of each is read.</param>
/// <param name="Notes">Additional notes, for example why a query is not split.</param>
public sealed record JobPlan(
    string Kind,
    string Name,
    string Summary,
    IReadOnlyList<PlanStage> Stages,
    IReadOnlyList<PlanTable> Tables,
    IReadOnlyList<string> Notes)
{
    /// <summary>The estimated cost of a run on Azure; null for job kinds that have no estimate.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlanCost? Cost { get; init; }
}

/// <summary>A stage of a plan: a set of tasks that can run in parallel.</summary>
/// <param name="Name">The stage name, unique within the plan.</param>
/// <param name="DependsOn">Names of the stages whose output it reads.</param>
/// <param name="Tasks">The number of tasks.</param>
/// <param name="Bytes">Bytes that its tasks read from datasets.</param>
/// <param name="Rows">Rows that its tasks read from datasets, before filters.</param>
/// <param name="RowGroups">Row groups that its tasks read.</param>
/// <param name="Details">What the stage does, one line per step.</param>
public sealed record PlanStage(
    string Name,
    IReadOnlyList<string> DependsOn,
    int Tasks,
    long Bytes,
    long Rows,
    int RowGroups,
    IReadOnlyList<string> Details);

/// <summary>An input table of a plan, and how much of it is read.</summary>
/// <param name="Name">The table's name in the query.</param>
/// <param name="Dataset">The underlying dataset.</param>
/// <param name="Role"><c>partitioned</c> (its rows are split among the tasks), <c>broadcast</c> (every task reads it) or <c>whole</c> (a
/// single task reads it).</param>
/// <param name="Columns">Columns read.</param>
/// <param name="ColumnsTotal">Total columns in the dataset.</param>
/// <param name="Files">Files read.</param>
/// <param name="FilesTotal">Total files in the dataset.</param>
/// <param name="RowGroups">Row groups read.</param>
/// <param name="RowGroupsTotal">Total row groups in the dataset; estimated for files that were skipped unopened.</param>
/// <param name="Bytes">Bytes read, counted once.</param>
/// <param name="BytesTotal">Total size of the dataset in bytes.</param>
public sealed record PlanTable(
    string Name,
    string Dataset,
    string Role,
    int Columns,
    int ColumnsTotal,
    int Files,
    int FilesTotal,
    int RowGroups,
    int RowGroupsTotal,
    long Bytes,
    long BytesTotal);
