namespace Pipeline.Training;

/// <summary>The models that <c>best</c> compares. They are trials on the same samples, from the simplest to the network.</summary>
internal static class Candidates
{
    /// <summary>The network's preset.</summary>
    public const string Network = "mlp";

    private const string Column = "model";

    public static List<Trial> Plan(TrainingSpec spec)
    {
        // The patience counts the network's epochs. All candidates are judged by the same metric, at their best step.
        var networkStopping = spec.Open.HasFlag(OpenFields.Epochs) ? null : new StoppingSpec("loss", spec.Epochs, 0);
        return
        [
            Estimator(new ModelSpec([]) { Algorithm = Algorithms.Linear }),
            Estimator(new ModelSpec([]) { Algorithm = Algorithms.Trees, Trees = spec.Model.Trees }),
            Named(Network, spec with { Model = new ModelSpec(spec.Model.Layers), Stopping = spec.Stopping ?? networkStopping }),
        ];

        Trial Estimator(ModelSpec model) =>
            Named(model.Algorithm!, spec with { Model = model, Stopping = StoppingSpec.ForEstimator(model, spec.Stopping?.Metric) });
    }

    /// <summary>Loads the native libraries of a plan. A candidate whose library is unavailable is left out, with a warning.</summary>
    /// <exception cref="TorchUnavailableException">The library of the only model is unavailable.</exception>
    public static TrainingPlan LoadLibraries(TrainingPlan plan, Action<ModelSpec> load)
    {
        if (plan.Spec.Model.Algorithm != Algorithms.Best)
        {
            load(plan.Spec.Model);
            return plan;
        }
        var available = new List<Trial>();
        foreach (var trial in plan.Trials!)
        {
            try
            {
                load(trial.Spec.Model);
                available.Add(trial);
            }
            catch (TorchUnavailableException e)
            {
                plan = plan with { Warnings = [.. plan.Warnings ?? [], $"The model '{trial.Values[Column]}' was not tried. {e.Message}"] };
            }
        }
        return plan with { Trials = available };
    }

    /// <summary>Loads the native library that trains a model, if it needs one.</summary>
    public static void LoadLibrary(ModelSpec model)
    {
        if (model.Algorithm == Algorithms.Trees)
            LightGbmLibrary.EnsureLoaded();
        else if (!model.IsEstimator)
            TorchLibrary.EnsureLoaded();
    }

    private static Trial Named(string name, TrainingSpec spec) => new(new Dictionary<string, string> { [Column] = name }, spec);
}
