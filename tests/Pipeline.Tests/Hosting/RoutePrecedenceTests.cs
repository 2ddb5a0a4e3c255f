using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.Logging;

namespace Pipeline.Tests.Hosting;

/// <summary>Of several functions whose routes match a request, the first by name takes it, as in the official host.</summary>
public sealed class RoutePrecedenceTests(RoutePrecedenceTests.Fixture fixture) : IClassFixture<RoutePrecedenceTests.Fixture>
{
    private readonly TestHost _host = fixture.Host;

    [Theory]
    [InlineData("GET", "api/items/latest", "alpha")]
    [InlineData("POST", "api/items/latest", "Beta")]
    [InlineData("GET", "api/items/a/b", "alpha")]
    [InlineData("GET", "api/orders/7", "Number")]
    [InlineData("GET", "api/orders/seven", "Order")]
    [InlineData("DELETE", "api/orders/7", "Order")]
    [InlineData("GET", "api/open/file", "Early")]
    [InlineData("GET", "api/open/x/y", "Late")]
    public async Task Request_SeveralRoutesMatch_GoesToTheFirstByName(string method, string path, string function)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        var response = await _host.Client.SendAsync(request);

        Assert.Equal((HttpStatusCode.OK, function), (response.StatusCode, await response.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task Request_OfTheHostsOwnApi_GoesToNoFunction()
    {
        var response = await _host.Client.GetAsync("runtime/webhooks/durabletask/instances");
        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
    }

    [Fact]
    public void Start_RouteHidesAnother_WarnsOnceAndNamesBoth() => Assert.Equal(
        [
            "Function 'Beta' receives no GET requests to /api/items/latest: 'alpha' (/api/items/{*rest}) shadows it. As on Azure, " +
            "functions are tried by name and the first match wins. Rename one so that 'Beta' sorts first, or change a route.",
        ],
        _host.Logs.All.Where(line => line.Level == LogLevel.Warning).Select(line => line.Message));

    public static class Samples
    {
        [Function("Beta")]
        public static IActionResult Beta(
            [HttpTrigger(AuthorizationLevel.Anonymous, "get", "post", Route = "items/latest")] HttpRequest request) => new OkObjectResult("Beta");

        [Function("alpha")]
        public static IActionResult Alpha(
            [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "items/{*rest}")] HttpRequest request) => new OkObjectResult("alpha");

        [Function("Number")]
        public static IActionResult Number(
            [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "orders/{id:int}")] HttpRequest request) => new OkObjectResult("Number");

        [Function("Order")]
        public static IActionResult Order(
            [HttpTrigger(AuthorizationLevel.Anonymous, Route = "orders/{id}")] HttpRequest request) => new OkObjectResult("Order");

        [Function("Late")]
        public static IActionResult Late(
            [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "open/{*path}")] HttpRequest request) => new OkObjectResult("Late");

        [Function("Early")]
        public static IActionResult Early(
            [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = "open/{name}")] HttpRequest request) => new OkObjectResult("Early");
    }

    public sealed class Fixture : IAsyncLifetime
    {
        internal TestHost Host { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Host = await TestHost.StartAsync([typeof(Samples)]);

        public async ValueTask DisposeAsync() => await (Host?.DisposeAsync() ?? default);
    }
}
