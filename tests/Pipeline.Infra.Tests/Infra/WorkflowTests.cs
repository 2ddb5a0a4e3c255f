using Pipeline.Tests.Architecture;
using YamlDotNet.RepresentationModel;

namespace Pipeline.Tests.Infra;

/// <summary>The workflows are YAML, keep no secret and have no more rights than they use.</summary>
public class WorkflowTests
{
    public static TheoryData<string> Files => new(Directory.GetFiles(Path.Combine(Repository.Root, ".github", "workflows"), "*.yml").Select(Path.GetFileName).Order(StringComparer.Ordinal)!);

    [Theory]
    [MemberData(nameof(Files))]
    public void Workflow_EveryOne_SaysWhatItMayDoAndHowLong(string file)
    {
        var root = Read(file);

        Assert.Equal("read", Text(Map(root, "permissions"), "contents"));
        Assert.All(Map(root, "jobs").Children.Values.Cast<YamlMappingNode>(), job =>
        {
            Assert.True(job.Children.ContainsKey("timeout-minutes"));
            Assert.All(((YamlSequenceNode)job.Children["steps"]).Children.Cast<YamlMappingNode>(), step =>
                Assert.True(step.Children.ContainsKey("uses") ^ step.Children.ContainsKey("run"), "a step uses an action or runs a command"));
        });
    }

    [Theory]
    [MemberData(nameof(Files))]
    public void Workflow_EveryOne_ReadsNoSecret(string file) => Assert.DoesNotMatch(@"\bsecrets\.", Repository.Read($".github/workflows/{file}"));

    [Theory]
    [InlineData("ci.yml")]
    [InlineData("nightly.yml")]
    public void TestWorkflow_Permissions_ExcludeSigningInToAzure(string file) =>
        Assert.False(Map(Read(file), "permissions").Children.ContainsKey("id-token"));

    [Fact]
    public void Nightly_Matrix_HasEveryPartOfTheLongRun()
    {
        var matrix = Map(Map(Map(Map(Read("nightly.yml"), "jobs"), "test"), "strategy"), "matrix");
        var parts = Repository.Read(".ci/parts.mjs").Split('\n').Where(line => line.Contains(": {", StringComparison.Ordinal));

        Assert.Equal(parts.Select(line => line.Split(':')[0].Trim()), ((YamlSequenceNode)matrix["part"]).Select(part => $"{part}"));
    }

    // azd looks for a workflow of this name, and offers to write one of its own where it finds none (pipeline.go, pipelineFileNames).
    [Fact]
    public void Deploy_SignsInByTheCredentialThatAzdMakes()
    {
        var root = Read("azure-dev.yml");

        Assert.Equal("write", Text(Map(root, "permissions"), "id-token"));
        Assert.Contains("--federated-credential-provider github", Repository.Read(".github/workflows/azure-dev.yml"), StringComparison.Ordinal);
        // The credential is for a branch (github_provider.go, buildAllSubjects). A job with an environment is another subject.
        Assert.False(Map(Map(root, "jobs"), "deploy").Children.ContainsKey("environment"));
    }

    [Fact]
    public void Deploy_EveryVariableOfTheParameters_IsHandedOn()
    {
        var handedOn = Map(Map(Map(Read("azure-dev.yml"), "jobs"), "deploy"), "env").Children;

        Assert.Equal(
            // azd itself provides the deployer's id (bicep_provider.go). Only the build reads PIPELINE_TRAINING.
            AzdParameters.Variables.Except(["AZURE_PRINCIPAL_ID"])
                .Concat(["AZURE_CLIENT_ID", "AZURE_TENANT_ID", "AZURE_SUBSCRIPTION_ID", "PIPELINE_TRAINING"])
                .Order(StringComparer.Ordinal),
            handedOn.Keys.Select(name => ((YamlScalarNode)name).Value!).Order(StringComparer.Ordinal));
        Assert.All(handedOn, variable => Assert.Equal($"${{{{ vars.{variable.Key} }}}}", ((YamlScalarNode)variable.Value).Value));
    }

    // 'azd pipeline config' copies only the parameters' variables, and those that azure.yaml lists (pipeline.go).
    [Theory]
    [InlineData("azure.yaml")]
    [InlineData("functions/clients/Pipeline.Templates/pipeline-app/azure.yaml")]
    public void Deploy_VariablesThatAreNoParameters_AreCopiedToTheRepository(string project)
    {
        var read = Map(Map(Map(Read("azure-dev.yml"), "jobs"), "deploy"), "env").Children.Keys.Select(name => $"{name}");

        var listed = (YamlSequenceNode)Map(Parse(project), "pipeline")["variables"];

        Assert.Equal(
            read.Where(name => name.StartsWith("PIPELINE_", StringComparison.Ordinal)).Except(AzdParameters.Variables),
            listed.Select(name => $"{name}"));
    }

    [Theory]
    [InlineData("ci.yml")]
    [InlineData("nightly.yml")]
    public void JobThatInstallsTools_RunsInDebiansContainer(string file) =>
        Assert.EndsWith(":bookworm", Text(Map(Map(Map(Read(file), "jobs"), "test"), "container"), "image"), StringComparison.Ordinal);

    [Fact]
    public void Guide_EveryVariableOfTheParameters_IsExplained()
    {
        var guide = Repository.Read("functions/docs/operate/azure.md");

        Assert.All(AzdParameters.Variables.Where(name => name.StartsWith("PIPELINE_", StringComparison.Ordinal)), name => Assert.Contains($"`{name}`", guide, StringComparison.Ordinal));
    }

    private static YamlMappingNode Read(string file) => Parse($".github/workflows/{file}");

    private static YamlMappingNode Parse(string path)
    {
        var stream = new YamlStream();
        stream.Load(new StringReader(Repository.Read(path)));
        return (YamlMappingNode)stream.Documents[0].RootNode;
    }

    private static YamlMappingNode Map(YamlMappingNode map, string key) => (YamlMappingNode)map.Children[key];

    private static string Text(YamlMappingNode map, string key) => ((YamlScalarNode)map.Children[key]).Value!;
}
