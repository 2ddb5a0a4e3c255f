using System.Runtime.CompilerServices;

namespace Pipeline.Sql;

/// <summary>
/// Keeps recursion over a query from overflowing the stack, which would end the process. Reading a child of a syntax tree, a plan, an
/// expression or a type checks the stack, so a walk over these needs no check of its own.
/// </summary>
internal static class SqlNesting
{
    /// <exception cref="SqlException">The stack is nearly used up.</exception>
    public static void EnsureStack()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack()) throw TooDeep();
    }

    /// <summary>Returns a child of a node, after <see cref="EnsureStack"/>.</summary>
    public static T Descend<T>(T child)
    {
        EnsureStack();
        return child;
    }

    public static SqlException TooDeep() => new(SqlErrorKind.TooLarge,
        "The query is nested too deeply. Use fewer levels of parentheses, operators or subqueries, or move parts into tables.");
}
