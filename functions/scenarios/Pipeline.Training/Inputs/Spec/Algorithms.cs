namespace Pipeline.Training;

/// <summary>The models that are not networks, and which fields of a spec apply to them.</summary>
internal static class Algorithms
{
    public const string Linear = "linear";
    public const string Trees = "trees";

    /// <summary>Trains the other two and a network, and keeps the best.</summary>
    public const string Best = "best";

    private static readonly string[] s_networkFields =
        ["optimizer", "clipNorm", "batchSize", "epochs", "workers", "exchange", "options"];

    public static IReadOnlyList<string> All { get; } = [Best, Trees, Linear];

    /// <summary>What <see cref="EpochReport.Epoch"/> counts.</summary>
    public static string StepName(string? algorithm, StrategySpec? strategy = null) => algorithm switch
    {
        Trees => "round",
        Linear => "step",
        _ => strategy?.Type == StrategySpec.Federated ? "round" : "epoch",
    };

    /// <summary>The closest model to one that other tools have under this name, as advice; null if the name is unknown.</summary>
    public static string? Alternative(string name)
    {
        var letters = string.Concat(name.Where(char.IsAsciiLetter)).ToLowerInvariant();
        if (Mentions("boost", "xgb", "gbm", "gbt", "gbdt", "lgb", "hgb", "forest", "tree") || letters == "rf")
            return "Use 'trees' for gradient-boosted trees, trained by LightGBM.";
        if (Mentions("linear", "regression", "ridge", "lasso", "elastic", "logreg", "glm", "svm", "tfidf") || letters == "ols")
            return "Use 'linear' for ridge or logistic regression.";
        if (Mentions("auto"))
            return "Use 'best' to train a linear model, trees and a network, and keep the best.";
        return Mentions("neural", "network", "dnn") || letters == "nn" ? "Use 'mlp' for a neural network." : null;

        bool Mentions(params string[] words) => words.Any(word => letters.Contains(word, StringComparison.Ordinal));
    }

    /// <summary>Rejects the fields that would have no effect.</summary>
    public static void Check(SpecReader spec, ModelSpec model, DataSpec? data, bool hasRateSchedule)
    {
        if (model.Algorithm is not { } algorithm)
            return;
        if (data?.Image is not null)
            spec.Fault("model", $"'{algorithm}' is for tables. For images, use 'lenet' or 'resnet-small'.");
        if (spec.Has("strategy"))
            spec.Fault("strategy", $"'{algorithm}' brings all rows to one worker. Remove 'strategy', or use a network such as 'mlp'.");
        if (!model.IsEstimator)
            return;
        foreach (var field in s_networkFields.Where(spec.Has).Concat(hasRateSchedule ? ["schedule"] : []))
        {
            var remedy = field == "epochs" && algorithm == Trees ? "Set model.rounds (--rounds) instead." : "Remove it.";
            spec.Fault(field, $"'{field}' is for networks, not for '{algorithm}'. {remedy}");
        }
        if (data is not null && data.Features.Any(feature => feature.Embedding is not null))
            spec.Fault("data", $"'embedding' is for networks, not for '{algorithm}'. Use 'categories'.");
    }
}
