namespace Pipeline.Sql;

/// <summary>Has the planner look for ways to answer a query over a large table at once, before it reads any footer.</summary>
/// <param name="ReadLog">Reads a table's log. A plan that this answers reads no table.</param>
internal sealed record Shortcuts(LogReader ReadLog);
