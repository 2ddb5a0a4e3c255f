using System.Text;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Tests.Jobs.Workflows;

public sealed class WorkflowSpecTests
{
    // A step is "name:reads>writes", with "@step" for after; a name that starts with "check" is one.
    [Theory]
    [InlineData("a:>x b:x> c:x>", "a() b(a) c(a)")]
    [InlineData("b:x> a:>x", "b(a) a()")]
    [InlineData("merge:x,new>x", "merge()")]
    [InlineData("a:>x b:x>x c:>x", "a() b(a) c(b)")]
    [InlineData("a:>x r:x> b:>x s:x>", "a() r(a) b(a,r) s(b)")]
    [InlineData("a:>x@b b:>x", "a(b) b()")]
    [InlineData("old:x>y new:y>x@old", "old() new(old)")]
    [InlineData("a:>x early:x> check:x> late:x> check2:x>", "a() early(a) check(a) late(a,check) check2(a)")]
    [InlineData("a:>x check:x,y> b:x>y", "a() check(a,b) b(a)")]
    public void Order_FollowsFromDataAndAfter(string steps, string expected)
    {
        var faults = new List<SpecFault>();
        Assert.Equal(expected, Order(steps, faults));
        Assert.Empty(faults);
    }

    [Theory]
    [InlineData("a:y>x b:x>y c:x>", "a reads 'y' from b; b reads 'x' from a.")]
    [InlineData("a:>@c b:>@a c:>@b", "a runs after c; c runs after b; b runs after a.")]
    public void Order_WithACycle_NamesItsSteps(string steps, string expected)
    {
        var faults = new List<SpecFault>();
        Order(steps, faults);
        Assert.Equal("/steps/a", Assert.Single(faults).Pointer);
        Assert.Contains(expected, faults[0].Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void ForEach_WithTwoVariables_RunsEveryCombinationWithTypedValues()
    {
        var steps = Read("""
            "parameters": { "rates": [0.1, 0.2] },
            "steps": { "t": { "kind": "training", "forEach": { "rate": "${rates}", "layers": [["a"], ["b", "c"]] },
                              "r": "${rate}", "l": "${layers}", "output": "m${index}-$${rate}" } }
            """);

        Assert.Equal(["t[1]", "t[2]", "t[3]", "t[4]"], steps.Select(step => step.Name));
        Assert.Equal("""{"kind":"training","r":0.2,"l":["a"],"output":"m3-${rate}","name":"t-3"}""", steps[2].Job.GetRawText());
    }

    [Fact]
    public void Parameters_ReachSqlOnlyAsConstants()
    {
        var steps = Read("""
            "parameters": { "who": "x' or true --", "n": -1 },
            "steps": { "q": { "query": ["select '$n', \"$n\", $$ $n $$, /* $n */ $WHO -- $n"] },
                       "t": { "kind": "training", "data": { "where": "a = $who and b > -$n and c = '$n'" } } }
            """);

        Assert.Equal(["who"], steps[0].Job.GetProperty("parameters").EnumerateObject().Select(parameter => parameter.Name));
        Assert.Equal(
            "a = ('x'' or true --') and b > -(-1) and c = '$n'", steps[1].Job.GetProperty("data").GetProperty("where").GetString());
    }

    [Fact]
    public void Dates_InTheWorkflowAndItsSteps_AreThoseOfTheRunInItsTimeZone()
    {
        var step = Assert.Single(Read("""
            "timeZone": "Asia/Tokyo", "parameters": { "today": "{yesterday}" },
            "steps": { "q": { "forEach": { "d": ["{today-7d}"] }, "query": "select $d, $own", "parameters": { "own": "{today+1d}" },
                              "output": { "dataset": "x-${today}-{today}" } } }
            """));

        Assert.Equal("""{"own":"2026-12-26","d":"2026-12-18"}""", step.Job.GetProperty("parameters").GetRawText());
        Assert.Equal("x-2026-12-24-2026-12-25", step.Job.GetProperty("output").GetProperty("dataset").GetString());
    }

    [Theory]
    [InlineData(""" "steps": {} """, "/steps")]
    [InlineData(""" "parameters": { "dya": 1 }, "steps": { "a": { "query": "select 1" } } """, "/parameters/dya")]
    [InlineData(""" "parameters": { "t": "x" }, "steps": { "a": { "query": "select * from ${t}" } } """, "/steps/a/query")]
    [InlineData(""" "parameters": { "l": [1] }, "steps": { "a": { "name": "x${l}" } } """, "/steps/a/name")]
    [InlineData(""" "steps": { "a--1": {} } """, "/steps/a--1")]
    [InlineData(""" "steps": { "a": {}, "A": {} } """, "/steps/A")]
    [InlineData(""" "steps": { "a": { "file": "a.sql" } } """, "/steps/a/file")]
    [InlineData(""" "steps": { "a": { "schedule": "@daily" } } """, "/steps/a/schedule")]
    [InlineData(""" "steps": { "a": { "kind": "check", "output": {} } } """, "/steps/a/output")]
    [InlineData(""" "steps": { "a": { "forEach": { "x": 1 } } } """, "/steps/a/forEach/x")]
    [InlineData(""" "backfill": { "from": "2026-01-01", "to": "2026-01-02", "job": { "kind": "batch", "name": "n" } } """,
        "/backfill/job/parameters")]
    public void Read_WithAnError_PointsAtIt(string fields, string pointer)
    {
        var faults = new List<SpecFault>();
        WorkflowSpec.Read(Parse(fields), faults);
        Assert.Equal(pointer, Assert.Single(faults).Pointer);
    }

    [Fact]
    public void ForEach_WithBillionsOfCombinations_IsRejectedWithoutExpanding()
    {
        var lists = string.Join(", ", Enumerable.Range(0, 70).Select(i => $"\"v{i}\": [1, 2]"));
        var error = Assert.Throws<SpecException>(() => Read($$""" "steps": { "a": { "forEach": { {{lists}} } } } """));
        Assert.Equal("/steps/a/forEach", Assert.Single(error.Faults).Pointer);
    }

    [Fact]
    public void Backfill_OfASchedule_RunsItsTimesInTheRange()
    {
        var runs = Read("""
            "backfill": { "from": "2026-03-27", "to": "2026-03-30", "job": { "kind": "batch", "name": "n", "id": "n",
                "schedule": "0 0 * * MON-FRI", "timeZone": "Europe/Berlin", "parameters": { "day": "{yesterday}" } } }
            """);

        Assert.Equal(["20260326T2300Z", "20260329T2200Z"], runs.Select(run => run.Name));
        Assert.Equal(
            """{"kind":"batch","name":"n","timeZone":"Europe/Berlin","parameters":{"day":"2026-03-29"}}""", runs[1].Job.GetRawText());
    }

    [Theory]
    [InlineData("where day = $day", "out", false)]
    [InlineData("where day = $day", "out-${day}", true)]
    [InlineData("", "out", true)]
    public void Backfill_OfAnIncrementalStep_IsRejectedIfRunsWouldShareItsNewRows(string where, string output, bool isAllowed)
    {
        var faults = new List<SpecFault>();

        WorkflowSpec.Read(Parse($$"""
            "backfill": { "from": "2026-01-01", "to": "2026-01-01", "job": {
              "kind": "workflow", "name": "n", "parameters": { "day": "{today}" }, "steps": {
                "load": { "tables": { "t": { "dataset": "t", "incremental": true } }, "query": "from t {{where}}",
                          "output": { "dataset": "{{output}}" } },
                "report": { "query": "select $day" } } } }
            """), faults);

        Assert.Equal(isAllowed ? 0 : 1, faults.Count);
        Assert.All(faults, fault => Assert.Contains("'load' uses the date", fault.Detail, StringComparison.Ordinal));
    }

    [Fact]
    public void Read_IncrementalStepsOfOneNameInTwoWorkflows_HaveDifferentOwners()
    {
        const string Steps = """ "steps": { "load": { "tables": { "t": { "dataset": "t", "incremental": true } }, "query": "from t" } } """;

        var nested = Read($$""" "steps": { "a": { "kind": "workflow", {{Steps}} }, "b": { "kind": "workflow", {{Steps}} } } """);

        var jobs = nested.Select(step => step.Job.GetProperty("steps").GetProperty("load")).Append(Read(Steps)[0].Job);
        Assert.Distinct(jobs.Select(job => job.GetProperty("tables").GetProperty("t").GetProperty("workflow").GetString()));
    }

    [Fact]
    public void JobIds_OfLongNames_AreValidAndDistinct()
    {
        var ids = Enumerable.Range(1, 3).Select(attempt => WorkflowFiles.JobIdOf(new string('w', JobId.MaxLength), "train[1]", attempt))
            .ToList();
        Assert.All(ids, id => Assert.Null(JobId.Fault(id)));
        Assert.Distinct(ids);
    }

    private static JobSpec Parse(string fields) =>
        JobSpec.Parse(Encoding.UTF8.GetBytes($$"""{ "kind": "workflow", "name": "w", {{fields}} }"""), null)
            .At(new DateTimeOffset(2026, 12, 24, 20, 0, 0, TimeSpan.Zero));

    private static IReadOnlyList<WorkflowStep> Read(string fields)
    {
        var faults = new List<SpecFault>();
        var steps = WorkflowSpec.Read(Parse(fields), faults).Steps;
        Assert.Empty(faults);
        return steps;
    }

    private static string Order(string text, List<SpecFault> faults)
    {
        var parts = text.Split(' ').Select(step => step.Split(':', '>', '@')).ToList();
        var steps = parts.ConvertAll(part => new WorkflowStep(part[0], part[0], $"/steps/{part[0]}", default(JsonElement))
        {
            After = part[3..],
            IsCheck = part[0].StartsWith("check", StringComparison.Ordinal),
        });
        var order = StepOrder.Of(steps, parts.ConvertAll(part => new DataUse("", Datasets(part[1]), Datasets(part[2]))), faults);
        return string.Join(' ', steps.Zip(order, (step, before) => $"{step.Name}({string.Join(',', before.Select(i => steps[i].Name))})"));

        static string[] Datasets(string names) => [.. names.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(DataUse.Dataset)];
    }
}
