using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.ML.OnnxRuntime;
using Microsoft.ML.OnnxRuntime.Tensors;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Training;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Training;

/// <summary>Drift, thresholds and evaluations in a whole app. Every figure is compared with one that SQL computes.</summary>
[Collection(TorchTests.Name)]
[Trait("Tier", "Full")]
public sealed class ModelTrustTests(ClaimsApp app) : IClassFixture<ClaimsApp>
{
    [Fact]
    public async Task Scoring_InSeveralTasks_ReportsTheSharesThatSqlCounts()
    {
        await app.Team.RunAsync("operator", """
            create table broken as from later;
            insert into broken select * replace (lower(size) as size, null as age) from later where id % 2 = 0;
            insert into broken select * replace (if(id % 2 = 0, 'inf'::double, amount * 100) as amount) from later where id % 3 = 0
            """);

        var job = await app.RunAsync(Scoring("from broken", "", """, "options": { "taskSize": "1KB" } """));

        Assert.True(job.Output!.FileCount > 1);
        var drift = job.Output.Drift!.OrderBy(entry => (entry.Column, entry.Kind)).ToList();
        Assert.Equal(
            ["age missing True", "amount out-of-range True", "size missing False", "size unseen True"],
            drift.Select(entry => $"{entry.Column} {entry.Kind} {entry.Warning is not null}"));
        const string Shares = """
            select count_if(age is null) / count(*), count_if(amount > 3000) / count(*), count_if(size is null) / count(*),
                count_if(size = lower(size)) / count(*)
            """;
        Assert.Equal(await app.NumbersAsync($"{Shares} from broken"), drift.Select(entry => entry.Share));
        Assert.Equal(await app.NumbersAsync($"{Shares} from claims where id < 800"), drift.Select(entry => entry.TrainingShare));
        Assert.Equal(3, job.Output.Warnings!.Count);
    }

    [Fact]
    public async Task Scoring_ThatFailsOnDrift_CommitsOnlyRowsLikeThoseOfTheTraining()
    {
        const string Fails = """, "onDrift": "fail" """;
        const string Output = """, "output": { "dataset": "daily", "mode": "append" } """;

        var sound = await app.RunAsync(Scoring("from later", Fails, Output));
        var shifted = await app.RunAsync(Scoring("select * replace (1000 + amount / 1000 as amount) from later", Fails, Output));

        Assert.Null(sound.Output!.Warnings);
        Assert.Contains("400 of 400 rows had an unusually low or high value of 'amount'", shifted.Error!.Message);
        Assert.Equal(400, (await app.NumbersAsync("select count(*) from daily"))[0]);
    }

    [Fact]
    public async Task Scoring_OfColumnsStuckAtUsualValues_ReportsThemAndThePredictions()
    {
        const string Stuck = "select * replace (1500.0 as amount, 'Small' as size) from later";

        var warned = await app.RunAsync(Scoring(Stuck, ""));
        var failed = await app.RunAsync(Scoring(Stuck, """, "onDrift": "fail" """));

        Assert.Equal(
            ["(prediction)", "amount", "size"],
            warned.Output!.Drift!.Where(entry => entry.Kind == "distribution").Select(entry => entry.Column).Order(StringComparer.Ordinal));
        Assert.Contains("has shifted", failed.Error!.Message);
    }

    [Fact]
    public async Task Threshold_OfTheRareClass_DecidesInJobsOnlineAndInOnnx()
    {
        var threshold = (await app.Team.Get<ModelStore>().OpenAsync("fraud", 1, default)).Threshold!;
        await app.RunAsync(Scoring("from claims where id >= 800", """, "probabilities": true """, Into("decided")));

        var found = await app.NumbersAsync("""
            select max(probability_fraud) filter (prediction = 'ok'), min(probability_fraud) filter (prediction = 'fraud'),
                avg((prediction = status)::int), max(abs(probability_fraud + probability_ok - 1)) from decided
            """);
        Assert.InRange(threshold.Probability, found[0], found[1]);
        var version = (await app.Team.ReadAsync<ModelView>("models/fraud")).Versions[0];
        Assert.Equal(found[2], version.Metrics["accuracy"], 9);
        Assert.Equal(0, found[3], 9);
        Assert.Equal("amount", version.Importance!.First().Key);
        Assert.DoesNotContain(version.Warnings ?? [], warning => warning.Contains("class", StringComparison.Ordinal));

        double[] amounts = [.. Enumerable.Range(0, 100).Select(i => 1000.0 + (10 * i))];
        var body = JsonSerializer.Serialize(new { rows = amounts.Select(amount => new { amount, age = 30, size = "large" }) });
        var json = await app.Team.SendAsync("reader", "POST models/fraud/predict?explain=1", OK, body);
        var answer = JsonSerializer.Deserialize<PredictionAnswer>(json, Responses.Json)!;
        Assert.Contains(answer.Predictions, prediction => prediction is { Label: "fraud", Probability: < 0.5 });
        Assert.True(answer.Predictions[^1].Explanation!["amount"] > 0);
        var drift = answer.Drift!.ToLookup(entry => entry.Kind == "distribution");
        Assert.True(drift[false].ToList() is [{ Column: "size", Kind: "unseen", Share: 1, Warning: not null }]);
        Assert.Equal(["age"], drift[true].Select(entry => entry.Column));
        using var session = new InferenceSession(await app.Team.Get<IObjectStore>().ReadAllAsync("models", "fraud/1/model.onnx", default));
        using var outputs = session.Run([Input("amount", amount => amount), Input("age", _ => 30.0), Input("size", _ => "large")]);
        Assert.Equal(answer.Predictions.Select(prediction => prediction.Label), outputs[0].AsEnumerable<string>());

        NamedOnnxValue Input<T>(string name, Func<double, T> value) =>
            NamedOnnxValue.CreateFromTensor(name, new DenseTensor<T>(amounts.Select(value).ToArray(), [amounts.Length]));
    }

    [Fact]
    public async Task RareClass_IsWarnedOfIfTheModelMissesIt_NotIfItGivesUpAccuracy()
    {
        await app.RunAsync(ClaimsApp.Training("rare"));
        await app.RunAsync(ClaimsApp.Training("rare", """, "classWeights": "balanced" """));

        var versions = (await app.Team.ReadAsync<ModelView>("models/rare")).Versions;

        Assert.Contains(versions[1].Warnings!, warning => warning.Contains("--threshold f1", StringComparison.Ordinal));
        Assert.True(versions[0].Metrics["accuracy"] < versions[0].Baseline!["accuracy"]);
        Assert.DoesNotContain(versions[0].Warnings ?? [], warning => warning.Contains("class", StringComparison.Ordinal));
        Assert.Equal("balanced", versions[0].Settings!["classWeights"]);
    }

    [Fact]
    public async Task Evaluation_OfAClassifier_HasTheMetricsThatSqlComputes()
    {
        await app.RunAsync(Scoring("from later where id % 10 > 0", """, "probabilityOf": "ok" """, Into("tested")));

        var job = await app.RunAsync(Evaluation("fraud", """, "label": "if(id % 10 > 0, status, null)" """));

        Assert.StartsWith("Left out 40 rows", Assert.Single(job.Output!.Warnings!));
        await AssertMetricsAsync(job, 0, """
            select (select avg((sign(a.probability_ok - b.probability_ok) + 1) / 2) from tested a, tested b where a.status > b.status),
                (avg(hit) filter (status = 'ok') + avg(hit) filter (status = 'fraud')) / 2, avg(hit),
                avg(hit) filter (prediction = 'ok'), avg(hit) filter (status = 'ok')
            from (select *, (prediction = status)::int as hit from tested)
            """);
        await AssertMetricsAsync(job, 1, "select 0.5::double, 0.5::double, avg((status = 'ok')::int) from tested");
    }

    [Fact]
    public async Task Workflow_PromotesOnlyABetterVersion_AndScoresWithTheWinner()
    {
        await RetrainAsync(""" "floor(amount / 500)" """, expected: 1);
        var records = await app.Team.RecordsOfAsync(() => RetrainAsync(""" "amount" """, expected: 2));
        await RetrainAsync(""" "age" """, expected: 2);

        Assert.Contains(records, record => record is { Action: "PROMOTE", Who: "user:operator", Allowed: true });
        await AssertMetricsAsync(await app.RunAsync(Evaluation("cost")), 0, """
            select sqrt(avg((prediction - cost) ** 2)), avg(abs(prediction - cost)), 1 - avg((prediction - cost) ** 2) / var_pop(cost)
            from costs
            """);
        Assert.False(await app.Team.Get<ModelStore>().TryPromoteAsync("cost", 3, expected: 1, default));

        async Task RetrainAsync(string features, int expected)
        {
            var job = await app.RunAsync($$"""
                { "kind": "workflow", "name": "retrain", "steps": {
                  "train": {{ClaimsApp.Training("cost", label: "cost", features: features)}},
                  "compare": {{Evaluation("cost", """, "promote": true """)}},
                  "score": { "query": "from later", "score": "cost", "output": { "dataset": "costs", "mode": "replace" } } } }
                """);
            Assert.Null(job.Error);
            Assert.Equal(expected, (await app.Team.ReadAsync<ModelView>("models/cost")).Promoted);
        }
    }

    [Fact]
    public async Task Trees_WithText_AreExplainedAndEvaluated_AndNewTextsAndDatesAreNoDrift()
    {
        await app.Team.RunAsync("operator", """
            create table notes as select date '2026-01-01' + i::int as day, i * 37 % 101 < 40 as urgent,
                'ticket ' || i || ' says that it is ' || if(urgent, 'burning', 'fine') as note from range(600) r(i)
            """);
        await app.RunAsync("""
            { "kind": "training", "name": "notes", "model": { "preset": "trees", "rounds": 20 }, "threshold": "f1",
              "data": { "dataset": "notes", "label": "urgent", "text": ["note"], "where": "day < '2027-01-01'" } }
            """);

        var job = await app.RunAsync(Scoring(
            "from notes where year(day) = 2027", """, "explain": true, "onDrift": "fail" """, Into("triaged"), "notes"));

        Assert.True(job.Output!.Drift is [{ Column: "day", Kind: "out-of-range", Warning: null }]);
        var explained = await app.NumbersAsync("select avg((explanation like 'note +%')::int) from triaged");
        Assert.Equal(1, explained[0]);
        Assert.Equal(["note", "day"], (await app.Team.ReadAsync<ModelView>("models/notes")).Versions[0].Importance!.Keys);
        var evaluation = await app.RunAsync(Evaluation("notes", """, "where": "year(day) = 2027" """, "notes"));
        await AssertMetricsAsync(evaluation, 0, "select 1, 1, avg((prediction = urgent::varchar)::int) from triaged");
    }

    [Fact]
    public async Task Evaluation_ObeysRolesGrantsAndResidency()
    {
        var promotion = Evaluation("fraud", """, "promote": true """);
        await app.Team.SendAsync("submitter", "POST jobs", Forbidden, promotion);
        await app.Team.SendAsync(
            "submitter", "POST jobs", Forbidden, $$"""{ "kind": "workflow", "name": "w", "steps": { "a": {{promotion}} } }""");

        await app.Team.RunAsync("operator", "create table closed as from later; grant select on closed to submitter");
        var spec = Evaluation("fraud", dataset: "closed");
        var job = await app.RunAsync(spec, "submitter");
        await app.Team.SendAsync("submitter", $"GET jobs/{job.Id}/result", OK);
        await app.Team.SendAsync("analyst", $"GET jobs/{job.Id}/result", Forbidden);
        await app.Team.RunAsync("operator", "revoke select on closed from submitter");
        await app.Team.SendAsync("submitter", "POST jobs", Forbidden, spec);

        await app.Team.SendAsync("operator", "PUT datasets/closed/policy", OK, """{ "regions": ["eastus"] }""");
        Assert.Contains("residency", await app.Team.SendAsync("operator", "POST jobs", Forbidden, spec));
        await app.Team.SendAsync("operator", $"GET jobs/{job.Id}/result", Forbidden);
    }

    [Fact]
    public async Task Training_OfAnotherLabel_TakesTheNameOnlyIfItSaysSo()
    {
        await app.RunAsync(ClaimsApp.Training("named"));

        await AssertRejectedAsync(ClaimsApp.Training("named", label: "cost"), "predicts 'status', not 'cost'");
        await app.RunAsync(ClaimsApp.Training("named", """, "replaceLabel": true """, label: "cost"));

        Assert.Equal(["cost", "status"], (await app.Team.ReadAsync<ModelView>("models/named")).Versions.Select(version => version.Label));
        await AssertRejectedAsync(Evaluation("named"), "named/1 predicts the class 'status'");
    }

    [Fact]
    public async Task Model_WithoutAProfile_ScoresAndIsEvaluated_AndRejectsWhatNeedsOne()
    {
        await app.RunAsync(ClaimsApp.Training("old"));
        var store = app.Team.Get<IObjectStore>();
        var document = JsonNode.Parse(await store.ReadAllAsync("models", "old/1/model.json", default))!.AsObject();
        Assert.True(document.Remove("profile"));
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(document));
        await store.WriteAsync("models", "old/1/model.json", json, WriteCondition.None, default);

        Assert.True((await app.RunAsync(Scoring("from later", "", model: "old"))).Output is { Rows: 400, Drift: null, Warnings: null });
        Assert.Null((await app.RunAsync(Evaluation("old"))).Error);
        await AssertRejectedAsync(Scoring("from later", """, "onDrift": "fail" """, model: "old"), "train it again");
        await AssertRejectedAsync(Scoring("from later", """, "explain": true """, model: "old"), "train it again");
    }

    [Fact]
    public async Task Spec_ThatDoesNotFitTheModel_IsRejectedWithTheReason()
    {
        await AssertRejectedAsync(Scoring("from later", """, "probabilityOf": "Fraud" """), "has no class 'Fraud'");
        await AssertRejectedAsync(Scoring("from later", """, "onDrift": "notify" """), "PipelineNotifyWebhook");
        await AssertRejectedAsync(Evaluation("fraud/7"), "has no version 7");
        await AssertRejectedAsync(Evaluation("fraud", """, "metric": "r2" """), "does not suit");
        await AssertRejectedAsync(Evaluation("fraud", """, "label": "max(status)" """), "not a row-level expression");
        await AssertRejectedAsync(Evaluation("fraud", dataset: "staff"), "needs a column 'amount'");
    }

    private async Task AssertRejectedAsync(string spec, string reason) =>
        Assert.Contains(reason, await app.Team.SendAsync("operator", "POST jobs", BadRequest, spec));

    private async Task AssertMetricsAsync(JobView job, int row, string sql)
    {
        var actual = (await app.Team.ReadAsync<JobResult>($"jobs/{job.Id}/result")).Rows[row];
        foreach (var (index, expected) in (await app.NumbersAsync(sql)).Index())
            Assert.Equal(expected, actual[index + 1].GetDouble(), 1e-5 * expected);
    }

    private static string Scoring(string query, string options, string more = "", string model = "fraud") =>
        $$"""{ "kind": "batch", "name": "s", "query": "{{query}}", "score": { "model": "{{model}}" {{options}} } {{more}} }""";

    private static string Into(string dataset) => $$""", "output": { "dataset": "{{dataset}}" } """;

    private static string Evaluation(string model, string more = "", string dataset = "later") =>
        $$"""{ "kind": "evaluation", "name": "e", "models": ["{{model}}"], "dataset": "{{dataset}}" {{more}} }""";
}
