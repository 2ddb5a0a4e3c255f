using System.Net;
using System.Text.RegularExpressions;
using Pipeline.Client;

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
    public const string ReadOnly = "25006";
    public const string NoTransaction = "25P01";
    public const string FailedTransaction = "25P02";
    public const string UnknownStatement = "26000";
    public const string NotAuthorized = "28000";
    public const string InvalidPassword = "28P01";
    public const string UnknownPortal = "34000";
    public const string UnknownSavepoint = "3B001";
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
    public const string Canceled = "57014";
    public const string Unavailable = "58000";
    public const string Internal = "XX000";

    /// <summary>The code of an error of the API.</summary>
    public static string Of(PipelineException error, string message) => error.Status switch
    {
        HttpStatusCode.Unauthorized => InvalidPassword,
        HttpStatusCode.Forbidden => "42501",
        HttpStatusCode.RequestEntityTooLarge => LimitExceeded,
        HttpStatusCode.InsufficientStorage => "53100",
        _ when error.IsUnreachable => Unavailable,
        HttpStatusCode.InternalServerError => Internal,
        _ => Of(message, Invalid),
    };

    /// <summary>The code of a message. The API and jobs report the cause of a failed query only as text.</summary>
    public static string Of(string message, string fallback) =>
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
