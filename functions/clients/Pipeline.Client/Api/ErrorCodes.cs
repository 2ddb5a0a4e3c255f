namespace Pipeline.Api;

/// <summary>An exception that knows its cause.</summary>
internal interface ICodedError
{
    /// <summary>One of <see cref="ErrorCodes"/>; null if none applies.</summary>
    string? Code { get; }
}

/// <summary>The causes of job errors and problems. Programs rely on them: a message may be reworded, but a code never changes.</summary>
internal static class ErrorCodes
{
    public const string Syntax = "syntax";
    public const string InvalidQuery = "invalid-query";
    public const string NotSupported = "not-supported";
    public const string TypeMismatch = "type-mismatch";
    public const string Grouping = "grouping";
    public const string AmbiguousColumn = "ambiguous-column";
    public const string UnknownTable = "unknown-table";
    public const string UnknownColumn = "unknown-column";
    public const string UnknownFunction = "unknown-function";
    public const string UnknownSchema = "unknown-schema";
    public const string UnknownObject = "unknown-object";
    public const string DuplicateTable = "duplicate-table";
    public const string DuplicateColumn = "duplicate-column";
    public const string DuplicateSchema = "duplicate-schema";
    public const string DependentObjects = "dependent-objects";
    public const string WrongObjectType = "wrong-object-type";
    public const string InvalidData = "invalid-data";
    public const string InvalidText = "invalid-text";
    public const string OutOfRange = "out-of-range";
    public const string DivisionByZero = "division-by-zero";
    public const string StringTooLong = "string-too-long";
    public const string TooManyRows = "too-many-rows";
    public const string NotNullViolation = "not-null-violation";
    public const string CheckViolation = "check-violation";
    public const string UniqueViolation = "unique-violation";
    public const string WriteConflict = "write-conflict";
    public const string ActiveTransaction = "active-transaction";
    public const string Forbidden = "forbidden";
    public const string LimitExceeded = "limit-exceeded";
    public const string OutOfMemory = "out-of-memory";
    public const string Timeout = "timeout";
    public const string Cancelled = "cancelled";
    public const string Busy = "busy";
    public const string StorageFull = "storage-full";
    public const string Unavailable = "unavailable";
    public const string TaskFailed = "task-failed";
    public const string NoOutput = "no-output";

    /// <summary>The code of an exception, or of the nearest one that it wraps; null if none has one.</summary>
    public static string? Of(Exception? exception)
    {
        for (; exception is not null; exception = exception.InnerException)
        {
            if (exception is ICodedError { Code: { } code }) return code;
            if (exception is InsufficientExecutionStackException) return LimitExceeded;
        }

        return null;
    }

    /// <summary>Whether the same task may succeed when it is retried.</summary>
    public static bool IsTransient(string? code) => code is Busy or StorageFull or Unavailable;

    /// <summary>The prefix that gives the message of SQL's <c>error()</c> a code. Users do not see it.</summary>
    public static string Tag(string code) => $"[code:{code}] ";
}
