using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Simulation.Planning;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation;

/// <summary>Simulations: programs whose ranks talk at every step.</summary>
internal sealed class SimulationJobKind(SimulationEngine engine) : IJobKind
{
    /// <inheritdoc/>
    public string Kind => "simulation";

    /// <inheritdoc/>
    public string Orchestrator => SimulationOrchestrator.Name;

    /// <inheritdoc/>
    public SpecTable Fields => engine.Planner.Fields;

    /// <inheritdoc/>
    public Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken) => engine.Planner.CheckAsync(spec, cancellationToken);

    /// <inheritdoc/>
    public async Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var read = await engine.Planner.CheckAsync(spec, cancellationToken);
        var supersteps = read.Plan.Supersteps;
        var outputs = supersteps / read.Outputs.Every + 1;
        var stage = new PlanStage("simulate", [], read.Hosts, 0, 0, 0,
        [
            .. DescribeLayout(read),
            $"{supersteps:N0} supersteps{(read.InnerSteps == 1 ? "" : $" of {read.InnerSteps} inner steps")}",
            read.Checkpoints.Supersteps is { } every
                ? $"a checkpoint every {every:N0} supersteps"
                : $"a checkpoint about every {engine.Planner.CheckpointSeconds(read):0.#} s",
            $"{outputs:N0} outputs: metrics{(read.Outputs.Fields ? ", fields as Parquet" : "")}"
                + $"{(read.Outputs.NetCdf ? ", fields as NetCDF" : "")}{(read.Outputs.Images ? ", images and an animation" : "")}"
                + (read.Outputs.Dataset is { } target ? $", fields to the dataset {target.Name}" : ""),
        ]);
        return new JobPlan(spec.Kind, spec.Name, $"{read.Program}: {read.Ranks:N0} ranks run {supersteps:N0} supersteps on {read.Hosts:N0} {(read.Hosts == 1 ? "host" : "hosts")}.", [stage], [], read.Plan.Notes);
    }

    /// <inheritdoc/>
    public DataUse Use(JobSpec spec, string by)
    {
        var inputs = DatasetsOf(spec);
        if (Member(spec.Document, "from") is { } from)
            inputs.Add(DataUse.Result(from));
        var target = spec.Document.TryGetProperty("outputs", out var outputs) ? Member(outputs, "dataset") : null;
        return new DataUse(by, inputs, target is null ? [] : [DataUse.Dataset(target)]);
    }

    /// <summary>The datasets that a spec's parameters name, as inputs of a <see cref="DataUse"/>.</summary>
    internal static List<string> DatasetsOf(JobSpec spec)
    {
        var inputs = new List<string>();
        // A parameter may name a file in a dataset's folder; one that names none is for the program to say.
        if (spec.Document.TryGetProperty("parameters", out var parameters) && parameters.ValueKind == JsonValueKind.Object)
        {
            foreach (var value in parameters.EnumerateObject().Select(parameter => parameter.Value))
            {
                var file = value.ValueKind == JsonValueKind.String ? value.GetString() : Member(value, "file");
                if (file?.Split('/') is [[_, ..] folder, _, ..])
                    inputs.Add(DataUse.Dataset(folder));
                if (Member(value, "dataset") is { } dataset)
                    inputs.Add(DataUse.Dataset(dataset));
            }
        }
        return inputs;
    }

    private static string? Member(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;

    private IEnumerable<string> DescribeLayout(SimulationSpec spec)
    {
        var transport = TransportChoice.Describe(engine.Planner.Transport);
        var hosts = spec.Hosts == 1 ? "host, messages in memory" : $"hosts, messages between hosts via {transport}";
        yield return $"{spec.Ranks:N0} ranks on {spec.Hosts:N0} {hosts}";
        if (LayoutMemory.HostBytes(spec.Plan, spec.Layout) is > 0 and var bytes)
            yield return $"{ByteSize.Format(bytes)} of memory on each host";
        if (spec.Auto.Any)
            yield return "this is the smallest layout: the job measures its costs, and then chooses what is 'auto'";
    }
}
