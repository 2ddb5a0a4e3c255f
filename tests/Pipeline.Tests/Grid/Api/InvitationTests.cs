using System.Net;
using Pipeline.Embedded.Volunteer;
using Pipeline.Grid.Volunteers;
using Pipeline.Grid.Wire;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Api;

/// <summary>With invitations, one invitation is one volunteer, and nobody else takes part.</summary>
[Trait("Tier", "Full")]
public sealed class InvitationTests : IDisposable
{
    private static readonly Dictionary<string, string?> s_settings = new() { ["PipelineGridInvitations"] = "true" };

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Invitation_UsedOnTwoMachines_IsOneVolunteerWhoCanChooseAName()
    {
        await using var server = await GridServer.StartAsync(settings: s_settings);
        using var request = new HttpRequestMessage(HttpMethod.Post, "api/grid/invitations")
        {
            Content = JsonContent.Create(new VolunteerRequest("guest")),
            Headers = { { "x-functions-key", server.FunctionKey } },
        };
        var invitation = await GridServer.ReadAsync<Invitation>(await server.Http.SendAsync(request));

        var first = await RunAsync(server, "one", "--invitation", invitation.Token, "--name", "Ada");
        var second = await RunAsync(server, "other", "--invitation", invitation.Link);

        Assert.All([first, second], run => Assert.Contains($"as volunteer {invitation.VolunteerId}", run.Text, StringComparison.Ordinal));
        Assert.Equal((0, 0), (first.Code, second.Code));
        Assert.Equal("Ada", (await server.Service<VolunteerRegistry>().FindVolunteerAsync(invitation.VolunteerId, default))!.Name);
    }

    [Fact]
    public async Task Volunteer_WithoutAnInvitation_IsRejectedAndNotAdvisedToRegisterAgain()
    {
        await using var server = await GridServer.StartAsync(settings: s_settings);
        var earlier = await server.Service<VolunteerRegistry>().RegisterVolunteerAsync(new VolunteerRequest("earlier"), default);

        var runs = new[] { await RunAsync(server, "new"), await RunAsync(server, "earlier", "--invitation", earlier.Token) };
        using var uninvited = await server.Http.PostAsJsonAsync("api/grid/invitations", new VolunteerRequest("self"));

        Assert.All(runs, run => Assert.True(run.Code == 6 && run.Text.Contains("only invited", StringComparison.Ordinal), run.Text));
        Assert.All(runs, run => Assert.DoesNotContain("register again", run.Text, StringComparison.Ordinal));
        Assert.Equal(HttpStatusCode.Unauthorized, uninvited.StatusCode);
    }

    [Theory]
    [InlineData("false", true)]
    [InlineData("true", false)]
    public async Task Job_WithoutInvitations_SaysThatOnePersonCanFormAQuorum(string invitations, bool says)
    {
        await using var hub = new GridHub(new Dictionary<string, string?> { ["PipelineGridInvitations"] = invitations });
        hub.WhileWaiting = async () =>
        {
            foreach (var host in new[] { 0, 1 }) await hub.WorkAsync(GridRuns.Host(host), SquareApplication.Answer);
        };

        await hub.RunAsync(units: 1);

        Assert.Equal(says, hub.Shown!.Progress.Note!.Contains("one person can form a quorum", StringComparison.Ordinal));
    }

    private async Task<(int Code, string Text)> RunAsync(GridServer server, string folder, params string[] options)
    {
        using var text = new StringWriter();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var code = await new VolunteerProgram([new SumApplication()], text, text)
            .RunAsync(["--url", server.Url.AbsoluteUri, "--folder", _folder[folder], "--until-idle", .. options], timeout.Token);
        return (code, text.ToString());
    }
}
