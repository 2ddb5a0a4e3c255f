using System.Data.Common;
using System.Net;

namespace Pipeline.Batch;

/// <summary>A user's function has failed for a group. The code says whether its task is retried.</summary>
internal sealed class BatchFunctionException(string message, string code) : Exception(message), ICodedError
{
    private static readonly string[] s_ownFrames = [$" {typeof(BatchFunction).Namespace}.", " lambda_method", ".ToBlockingEnumerable"];

    string ICodedError.Code => code;

    /// <summary>Describes an exception of the function, with the frames above Pipeline's.</summary>
    public static BatchFunctionException ThrownBy(string function, string group, Exception thrown)
    {
        var lines = thrown.ToString().ReplaceLineEndings("\n").Split('\n').Where((line, i) => i == 0 || !IsOwnFrame(line));
        return new BatchFunctionException(
            $"The function {function} failed for {group}. {string.Join('\n', lines)}",
            IsTransient(thrown) ? ErrorCodes.Unavailable : ErrorCodes.InvalidData);
    }

    private static bool IsOwnFrame(string line) => Array.Exists(s_ownFrames, frame => line.Contains(frame, StringComparison.Ordinal));

    private static bool IsTransient(Exception e) => e is TimeoutException or { InnerException: TimeoutException }
        or DbException { IsTransient: true }
        or HttpRequestException { StatusCode: null or HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests }
        or HttpRequestException { StatusCode: >= HttpStatusCode.InternalServerError }
        || (e is ICodedError { Code: { } own } && ErrorCodes.IsTransient(own));
}
