using System.CommandLine;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Commands;
using Pipeline.Embedded.Cluster;
using Pipeline.Tests.Architecture;
using YamlDotNet.RepresentationModel;

namespace Pipeline.Tests.Cli;

/// <summary>The options that make <c>serve</c> a member, also as the sample deployments use them.</summary>
public sealed class ClusterOptionsTests
{
    [Theory]
    [InlineData("--cluster", "api tasks streams timers hubs")]
    [InlineData("--cluster --role api", "api")]
    [InlineData("--cluster --role Tasks,hubs --role timers", "api tasks timers hubs")]
    public void Read_Roles_AreCombined(string line, string roles) => Assert.Equal(roles.Split(' '), Read(line.Split(' '))!.Roles.Names());

    [Theory]
    [InlineData("--role api", "Add --cluster")]
    [InlineData("--name a", "Add --cluster")]
    [InlineData("--cluster --role wrker", "one of api, tasks, streams, timers, hubs, worker")]
    [InlineData("--cluster --role tasks,", "got ''")]
    [InlineData("--cluster --name ../a", "--name must have")]
    [InlineData("--cluster --advertise http://a:1", "without scheme or port")]
    public void Read_WrongOption_SaysWhatIsExpected(string line, string message) =>
        Assert.Contains(message, Assert.Throws<CliException>(() => Read(line.Split(' '))).Message);

    [Theory]
    [InlineData("samples/cluster/compose.yaml")]
    [InlineData("samples/cluster/kubernetes.yaml")]
    public void Sample_Members_HaveValidCommandLinesAndEveryRole(string file)
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(Repository.Read(file).Replace("$(POD_NAME)", "pod-0").Replace("$(POD_IP)", "127.0.0.1")));
        var commands = yaml.Documents.SelectMany(document => document.AllNodes).OfType<YamlSequenceNode>()
            .Select(list => list.Select(word => word.ToString()).ToArray()).Where(words => words[0] == "serve").ToList();

        Assert.All(commands, words => Assert.Null(CommandLine.Check(words)));
        Assert.Equal(MemberRoles.Worker, commands.Select(words => Read(words)!.Roles).Aggregate((a, b) => a | b));
        Assert.Single(commands, words => Read(words)!.Roles.HasFlag(MemberRoles.Hubs));
    }

    private static MemberOptions? Read(string[] words)
    {
        var (arguments, command) = (new MemberArguments(), new Command("serve") { TreatUnmatchedTokensAsErrors = false });
        arguments.AddTo(command);
        return arguments.Read(command.Parse(words));
    }
}
