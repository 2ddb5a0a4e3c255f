using System.Runtime.CompilerServices;

namespace Pipeline;

/// <summary>The limit on nesting in data and schemas. Parsers recurse once per level, and a stack overflow ends the process.</summary>
internal static class Nesting
{
    /// <summary>The maximum number of arrays, objects, lists, maps or structs inside each other.</summary>
    public const int MaxDepth = 64;

    /// <summary>How many of a column's levels may be lists or maps. Each one doubles the time that DuckDB needs to read Parquet.</summary>
    public const int MaxListDepth = 16;

    /// <summary>The depth limit for JSON that holds or describes such data. A Delta schema needs three levels for each struct.</summary>
    public const int MaxDocumentDepth = 4 * MaxDepth;

    /// <summary>The cause for error messages, to follow "it is".</summary>
    public static string TooDeep { get; } = $"nested too deeply (more than {MaxDepth} levels)";

    /// <summary>The cause for error messages if a column's type exceeds a limit; otherwise null.</summary>
    public static string? Violation(int depth, int listDepth) => depth > MaxDepth ? TooDeep
        : listDepth > MaxListDepth ? $"nested too deeply (more than {MaxListDepth} levels of lists or maps)" : null;

    /// <summary>Called by every method that recurses over a user's input, so that a cycle or a long chain fails one request.</summary>
    /// <exception cref="InsufficientExecutionStackException">The stack is nearly used up.</exception>
    public static void EnsureStack()
    {
        if (RuntimeHelpers.TryEnsureSufficientExecutionStack()) return;
        throw new InsufficientExecutionStackException(
            "The input is nested too deeply, or its parts refer to each other in a cycle. Use fewer levels.");
    }
}
