using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Infra;

/// <summary>Variables become parameters by azd's own rules, and the template needs no answer that nobody gave.</summary>
[Trait("Tier", "Full")]
public class AzdParametersTests
{
    [Theory]
    // The first two are among drone/envsubst's own tests (eval_test.go).
    [InlineData("${var=xyz}", "abc", "abc")]
    [InlineData("${var=xyz}", null, "xyz")]
    [InlineData("${var=xyz}", "", "xyz")]
    [InlineData("${var=}", "", "")]
    [InlineData("${var}", null, "")]
    [InlineData("a ${var} b", "c", "a c b")]
    public void Substitute_AnEmptyVariable_CountsAsUnset(string text, string? value, string expected) =>
        Assert.Equal(expected, AzdParameters.Substitute(text, value is null ? [] : new Dictionary<string, string> { ["var"] = value }));

    [Fact]
    public void Parameters_MainTemplate_HaveALineEach() => Assert.Equal(
        Deployment.Template.GetProperty("parameters").EnumerateObject().Select(parameter => parameter.Name).Order(StringComparer.Ordinal),
        System.Text.Json.JsonElement.Parse(Repository.Read("infra/main.parameters.json")).GetProperty("parameters").EnumerateObject()
            .Select(parameter => parameter.Name).Order(StringComparer.Ordinal));

    [Fact]
    public void Parameters_OfAWorkflowWithoutVariables_AreThoseOfANewEnvironment()
    {
        // GitHub gives an empty text for a variable that the repository does not have.
        Bicep.Require();
        var declared = Deployment.Template.GetProperty("parameters");
        var workflow = new Scenario("workflow", [.. AzdParameters.Variables.Where(name => name.StartsWith("PIPELINE_", StringComparison.Ordinal)).Select(name => (name, ""))]);

        Assert.Equal(new Scenario("new").ParameterFile("main.bicep", declared), workflow.ParameterFile("main.bicep", declared));
    }
}
