namespace Pipeline.Sql;

/// <summary>Planning failed because other work took the machine's CPU time or memory, and not because of the query.</summary>
internal sealed class SqlBusyException(Exception inner)
    : Exception("The machine is too busy to plan the query. Try again shortly.", inner), ICodedError
{
    public string Code => ErrorCodes.Busy;
}
