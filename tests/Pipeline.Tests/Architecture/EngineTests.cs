using ArchUnitNET.Loader;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using static ArchUnitNET.Fluent.ArchRuleDefinition;

namespace Pipeline.Tests.Architecture;

/// <summary>Within a scenario, only triggers, converters, orchestrators, activities and progress records depend on Azure Functions.</summary>
[Trait("Tier", "Full")]
public class EngineTests
{
    // Uploads is missing because it starts jobs, so it uses the task hub's client.
    private const string Scenarios = @"^Pipeline\.(Batch|Streams|Training|Simulation|Grid|Governance)(\.|$)";

    [Fact]
    [Trait("Tier", "Long")]
    public void Engines_Dependencies_ExcludeAzureFunctions()
    {
        var app = new ArchLoader()
            .LoadAssemblies([.. PipelineModules.Assemblies, typeof(TaskOrchestrationContext).Assembly, typeof(FunctionContext).Assembly]).Build();

        Assert.Empty(Violations("(Functions|Orchestrator|Activities|Progress|Converter)$"));
        // The rule can fail: without their exemption, orchestrators violate it.
        Assert.Contains(Violations("(Functions|Activities|Progress|Converter)$"), text => text.Contains("BatchOrchestrator"));

        IEnumerable<string> Violations(string exempt) => Types().That().ResideInNamespaceMatching(Scenarios).And().DoNotHaveNameMatching(exempt)
            .Should().NotDependOnAnyTypesThat().ResideInNamespaceMatching(@"^Microsoft\.(Azure\.Functions|DurableTask)(\.|$)")
            .Evaluate(app).Where(result => !result.Passed).Select(result => result.Description);
    }
}
