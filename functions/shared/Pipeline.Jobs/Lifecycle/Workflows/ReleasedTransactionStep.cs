using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A <see cref="TransactionStep"/> of version 1.4, which had it all in its name, as in <c>statement3-commit2-stages</c>.</summary>
/// <param name="Statement">The name that it would have outside a transaction.</param>
/// <param name="Step">Its transaction.</param>
/// <param name="Mode">How it runs there.</param>
internal sealed partial record ReleasedTransactionStep(string Statement, TransactionStep Step, TransactionMode Mode)
{
    /// <summary>Null for the name of another step.</summary>
    public static ReleasedTransactionStep? Parse(string? name)
    {
        if (StepName().Match(name ?? "") is not { Success: true, Groups: var parts }) return null;
        var block = new ScriptBlock(int.Parse(parts[3].Value, CultureInfo.InvariantCulture), Commits: parts[2].Value == "commit");
        return new(parts[1].Value, new TransactionStep(block), Enum.Parse<TransactionMode>(parts[4].Value, ignoreCase: true));
    }

    /// <summary>The id of its job, which <see cref="JobTransaction.OfReleasedJob"/> reads.</summary>
    public string JobIdOf(string workflow)
    {
        var end = $"{WorkflowFiles.Separator}{Statement}-t{(Mode == TransactionMode.Stages ? 'w' : 'r')}{Step.TransactionOf(workflow)}";
        return workflow[..Math.Min(workflow.Length, JobId.MaxLength - end.Length)] + end;
    }

    [GeneratedRegex("^(statement[0-9]{1,6})-(commit|rollback)([0-9]{1,6})-(outside|reads|stages)$")]
    private static partial Regex StepName();
}
