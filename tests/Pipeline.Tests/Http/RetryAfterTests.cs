using Microsoft.AspNetCore.Http;

namespace Pipeline.Tests.Http;

/// <summary>A request that middleware rejects during a storage outage is told when to retry, like one that reaches its function.</summary>
public sealed class RetryAfterTests
{
    [Theory]
    [InlineData(ProblemTypes.StorageUnavailable, 503, "10")]
    [InlineData(ProblemTypes.Forbidden, 403, "")]
    public async Task WriteProblem_OfMiddleware_HasRetryAfterIfStorageIsUnavailable(string type, int status, string retryAfter)
    {
        var response = new DefaultHttpContext().Response;

        await Responses.WriteProblemAsync(response, type, status, "The reason.");

        Assert.Equal(retryAfter, response.Headers.RetryAfter.ToString());
    }
}
