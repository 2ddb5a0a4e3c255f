using System.Net;
using System.Text.RegularExpressions;
using Pipeline.Client;
using Pipeline.Jobs;

namespace Pipeline.Gateway;

/// <summary>Error codes, from appendix A of PostgreSQL's manual.</summary>
internal static partial class SqlState
{
    public const string ProtocolViolation = "08P01";
    public const string NotSupported = "0A000";
    public const string DataException = "22000";
    public const string OutOfRange = "22003";
    public const string InvalidEncoding = "22021";
    public const string InvalidValue = "22023";
    public const string InvalidText = "22P02";
    public const string BadCopyFormat = "22P04";
    public const string Untranslatable = "22P05";
    public const string ActiveTransaction = "25001";
    public const string ReadOnly = "25006";
    public const string NoTransaction = "25P01";
    public const string FailedTransaction = "25P02";
    public const string UnknownStatement = "26000";
    public const string NotAuthorized = "28000";
    public const string InvalidPassword = "28P01";
    public const string UnknownPortal = "34000";
    public const string UnknownSavepoint = "3B001";
    public const string WriteConflict = "40001";
    public const string CompletionUnknown = "40003";
    public const string Invalid = "42000";
    public const string Syntax = "42601";
    public const string UnknownObject = "42704";
    public const string UnknownTable = "42P01";
    public const string UnknownParameter = "42P02";
    public const string DuplicatePortal = "42P03";
    public const string DuplicateStatement = "42P05";
    public const string TooManyConnections = "53300";
    public const string LimitExceeded = "54000";
    public const string WrongState = "55000";
    public const string Canceled = "57014";
    public const string IdleSessionClosed = "57P05";
    public const string Unavailable = "58000";
    public const string Internal = "XX000";

    /// <summary>The SQLSTATE of an error of the API.</summary>
    public static string Of(PipelineException error) => error.Status switch
    {
        _ when error.Problem?.Code is { } code => OfCode(code),
        HttpStatusCode.Unauthorized => InvalidPassword,
        HttpStatusCode.Forbidden => OfCode(ErrorCodes.Forbidden),
        HttpStatusCode.RequestEntityTooLarge => LimitExceeded,
        HttpStatusCode.InsufficientStorage => OfCode(ErrorCodes.StorageFull),
        _ when error.IsUnreachable => Unavailable,
        HttpStatusCode.InternalServerError => Internal,
        _ => Invalid,
    };

    /// <summary>The SQLSTATE of a failed job.</summary>
    public static string Of(JobError error) => error.Code is { } code ? OfCode(code) : OfStoredMessage(error.Message, DataException);

    /// <summary>The SQLSTATE of one of <see cref="ErrorCodes"/>.</summary>
    public static string OfCode(string? code) => code switch
    {
        ErrorCodes.Syntax => Syntax,
        ErrorCodes.NotSupported => NotSupported,
        ErrorCodes.TypeMismatch => "42804",
        ErrorCodes.Grouping => "42803",
        ErrorCodes.AmbiguousColumn => "42702",
        ErrorCodes.UnknownTable => UnknownTable,
        ErrorCodes.UnknownColumn => "42703",
        ErrorCodes.UnknownFunction => "42883",
        ErrorCodes.UnknownSchema => "3F000",
        ErrorCodes.UnknownObject => UnknownObject,
        ErrorCodes.DuplicateTable => "42P07",
        ErrorCodes.DuplicateColumn => "42701",
        ErrorCodes.DuplicateSchema => "42P06",
        ErrorCodes.DependentObjects => "2BP01",
        ErrorCodes.WrongObjectType => "42809",
        ErrorCodes.InvalidData => DataException,
        ErrorCodes.InvalidText => InvalidText,
        ErrorCodes.OutOfRange => OutOfRange,
        ErrorCodes.DivisionByZero => "22012",
        ErrorCodes.StringTooLong => "22001",
        ErrorCodes.TooManyRows => "21000",
        ErrorCodes.NotNullViolation => "23502",
        ErrorCodes.CheckViolation => "23514",
        ErrorCodes.UniqueViolation => "23505",
        ErrorCodes.WriteConflict => WriteConflict,
        ErrorCodes.ActiveTransaction => ActiveTransaction,
        ErrorCodes.Forbidden => "42501",
        ErrorCodes.LimitExceeded => LimitExceeded,
        ErrorCodes.OutOfMemory => "53200",
        ErrorCodes.Timeout => LimitExceeded,
        ErrorCodes.Cancelled => Canceled,
        ErrorCodes.Busy => "53000",
        ErrorCodes.StorageFull => "53100",
        ErrorCodes.Unavailable => Unavailable,
        ErrorCodes.TaskFailed => DataException,
        _ => Invalid,
    };

    // The errors that earlier versions stored have no code.
    private static string OfStoredMessage(string message, string fallback) =>
        Cause().Match(message).Groups.Values.FirstOrDefault(group => group.Success && group.Name[0] == 'S')?.Name[1..] ?? fallback;

    [GeneratedRegex("""
        (?<S42601>Invalid\ SQL) | (?<S42P01>There\ is\ no\ (?:dataset|table|view)\b)
        | (?<S42703>Referenced\ column|(?:has\ no|does\ not\ have\ a)\ column) | (?<S42P07>already\ (?:exists|has\ data))
        | (?<S42883>Function\ with\ name|No\ function\ matches) | (?<S22P02>Could\ not\ convert|invalid\ \w+\ field\ format)
        | (?<S22003>Overflow\ in|out\ of\ range) | (?<S40001>write\ conflict) | (?<S53200>memory\ limit)
        | (?<S54000>bytes\ long;\ the\ maximum|nested\ too\ deeply)
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase)]
    private static partial Regex Cause();
}
