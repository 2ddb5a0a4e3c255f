using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;
using Pipeline.Tests.Hosting;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Api;

/// <summary>People with keys of their own: what opens for them, for how long, and on which instances.</summary>
public sealed class UserKeyTests : IDisposable
{
    private static readonly TimeSpan s_day = TimeSpan.FromDays(1);

    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 1, 31, 12, 0, 0, TimeSpan.Zero));
    private readonly DirectoryObjectStore _store;

    public UserKeyTests() => _store = new DirectoryObjectStore(_folder.Path, _time);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Add_NameOfARemovedUser_IsRejectedForGood()
    {
        await using var app = await StartAsync([]);
        var (users, store) = (app.Host.Services.GetRequiredService<UserKeys>(), app.Host.Services.GetRequiredService<UserStore>());
        await AddAsync("ida");
        await AddAsync("noor");

        await users.RemoveAsync("ida", default);
        await Assert.ThrowsAsync<ConflictException>(() => AddAsync("Ida"));

        // As after so many removals that their keys are evicted.
        await users.RemoveAsync("noor", default);
        await store.ChangeAsync(stored => stored with { RemovedKeys = [] }, default);
        await Assert.ThrowsAsync<ConflictException>(() => AddAsync("ida"));
        await Assert.ThrowsAsync<ConflictException>(() => AddAsync("NOOR"));
        await AddAsync("noor2");

        Task AddAsync(string name) => users.AddAsync(name, "analyst", null, default);
    }

    [Fact]
    public async Task Request_KeyOfAUser_IsAcceptedUntilItsEnd()
    {
        await using var app = await StartAsync([]);
        var users = app.Host.Services.GetRequiredService<UserKeys>();

        var first = await users.AddAsync("anna", "submitter", _time.GetUtcNow() + 2 * s_day, default);
        Assert.Equal([HttpStatusCode.OK, HttpStatusCode.OK, HttpStatusCode.Forbidden], await RoutesAsync(app, first.Key));

        var second = await users.RenewAsync("anna", null, s_day, default);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(app, "reader", first.Key));
        _time.Advance(s_day);
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(app, "reader", first.Key));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(app, "reader", second.Key));

        var third = await users.RenewAsync("anna", null, TimeSpan.Zero, default);
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(app, "reader", second.Key));

        await users.ChangeRoleAsync("Anna", "reader", default);
        Assert.Equal([HttpStatusCode.OK, HttpStatusCode.Forbidden, HttpStatusCode.Forbidden], await RoutesAsync(app, third.Key));
        await users.RemoveAsync("anna", default);
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(app, "reader", third.Key));
    }

    [Fact]
    public async Task Request_KeyThatHasExpired_IsToldSoAndIsNoKeyOfTheHostEither()
    {
        await using var app = await StartAsync(new() { ["PipelineSignIn"] = "app" });
        var key = await app.Host.Services.GetRequiredService<UserKeys>().AddAsync("anna", "reader", _time.GetUtcNow() + s_day, default);
        _time.Advance(s_day);

        using var answer = await SendAsync(app, "reader", key.Key);

        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
        Assert.Contains("This key for anna expired at 2026-02-01 12:00 UTC", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_WhileKeysAreRenewed_IsNeverRefused()
    {
        await using var app = await StartAsync([]);
        var users = app.Host.Services.GetRequiredService<UserKeys>();
        var key = (await users.AddAsync("anna", "reader", null, default)).Key;
        var isDone = false;

        var requests = Enumerable.Range(0, 3).Select(async _ =>
        {
            var answers = new List<HttpStatusCode>();
            do answers.Add(await StatusAsync(app, "reader", Volatile.Read(ref key)));
            while (!Volatile.Read(ref isDone));
            return answers;
        }).ToList();
        for (var i = 0; i < 20; i++) Volatile.Write(ref key, (await users.RenewAsync("anna", null, s_day, default)).Key);
        Volatile.Write(ref isDone, true);

        Assert.All((await Task.WhenAll(requests)).SelectMany(answers => answers), status => Assert.Equal(HttpStatusCode.OK, status));
    }

    [Fact]
    public async Task Find_ChangeOfAnotherInstance_CountsWithinSeconds()
    {
        var settings = AccessSettings.Read(new ConfigurationBuilder().Build());
        var (here, there) = (new UserStore(_store, _time), new UserKeys(settings, new UserStore(_store, _time), _time));
        var key = (await there.AddAsync("anna", "operator", null, default)).Key;
        Assert.Equal(new Caller(Role.Operator, "user:anna"), (await here.FindAsync(key, default))?.Caller);

        await there.RemoveAsync("anna", default);
        Assert.NotNull(await here.FindAsync(key, default));
        _time.Advance(UserStore.KeptFor);

        Assert.Null(await here.FindAsync(key, default));
    }

    [Fact]
    public async Task Store_AfterAllOfIt_HoldsNoKey()
    {
        var users = Users([]);
        var keys = new[] { (await users.AddAsync("anna", "reader", null, default)).Key, (await users.RenewAsync("anna", null, s_day, default)).Key };

        var text = string.Concat(Directory.GetFiles(_folder.Path, "*", SearchOption.AllDirectories).Select(File.ReadAllText));

        Assert.Contains("anna", text, StringComparison.Ordinal);
        Assert.All(keys, key => Assert.DoesNotContain(key, text, StringComparison.Ordinal));
        Assert.All(keys, key => Assert.DoesNotContain(Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(key))), text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Add_WhereOnlyTheHostsKeysReachTheApp_SaysWhatToSet()
    {
        var refused = await Assert.ThrowsAsync<ConflictException>(() => Users(new() { ["WEBSITE_SITE_NAME"] = "func-app" }).AddAsync("anna", "reader", null, default));

        Assert.Contains("Set PipelineSignIn to app", refused.Message, StringComparison.Ordinal);
        Assert.NotNull(await Users(new() { ["WEBSITE_SITE_NAME"] = "func-app", ["PipelineSignIn"] = "app" }).AddAsync("anna", "reader", null, default));
    }

    [Theory]
    [InlineData("90d", "2026-05-01T12:00:00Z")]
    [InlineData("2027-01-31", "2027-01-31T00:00:00Z")]
    [InlineData("", null)]
    public void End_DateOrTimeFromNow_IsRead(string text, string? expected) =>
        Assert.Equal(expected is null ? null : DateTimeOffset.Parse(expected, System.Globalization.CultureInfo.InvariantCulture), Users([]).End(text));

    [Theory]
    [InlineData("2020-01-01")]
    [InlineData("soon")]
    [InlineData("-1d")]
    [InlineData("0s")]
    [InlineData("999999999999d")]
    public void End_PastOrNoDate_IsRefused(string text) => Assert.Throws<SpecException>(() => Users([]).End(text));

    private UserKeys Users(Dictionary<string, string?> settings) =>
        new(AccessSettings.Read(new ConfigurationBuilder().AddInMemoryCollection(settings).Build()), new UserStore(_store, _time), _time);

    private Task<TestHost> StartAsync(Dictionary<string, string?> settings) => TestHost.StartAsync(
        [typeof(AccessSamples)],
        (builder, configuration) =>
        {
            builder.Services.AddSingleton<IObjectStore>(_store).AddUsers();
            builder.UseAccess(configuration);
        },
        """{"version":"2.0","extensions":{"http":{"routePrefix":""}}}""",
        options: options => options with { Settings = settings, TimeProvider = _time });

    private static async Task<HttpStatusCode[]> RoutesAsync(TestHost app, string key) =>
        [await StatusAsync(app, "reader", key), await StatusAsync(app, "submitter", key), await StatusAsync(app, "operator", key)];

    private static async Task<HttpStatusCode> StatusAsync(TestHost app, string route, string key)
    {
        using var answer = await SendAsync(app, route, key);
        return answer.StatusCode;
    }

    private static async Task<HttpResponseMessage> SendAsync(TestHost app, string route, string key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, route);
        request.Headers.Add("x-functions-key", key);
        return await app.Client.SendAsync(request);
    }
}
