using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Pipeline.Jobs;

/// <summary>One job of a workflow. A step with <c>forEach</c> has one for each value.</summary>
/// <param name="Name">Unique in the workflow: <c>clean</c>, or <c>train[2]</c>.</param>
/// <param name="Group">The name of the step in the spec: <c>train</c>.</param>
/// <param name="Pointer">Where the spec has it.</param>
/// <param name="Job">The job's spec, with parameters applied.</param>
internal sealed record WorkflowStep(string Name, string Group, string Pointer, JsonElement Job)
{
    /// <summary>The groups that it waits for explicitly.</summary>
    public IReadOnlyList<string> After { get; init; } = [];

    /// <summary>Whether it fails if its query returns rows.</summary>
    public bool IsCheck { get; init; }

    /// <summary>Null unless it is a statement of a transaction.</summary>
    public TransactionStep? Transaction { get; init; }

    public int Retries { get; init; }

    public TimeSpan RetryDelay { get; init; }

    /// <summary>The job's kind, or <c>check</c>.</summary>
    public string Kind => IsCheck ? WorkflowSpec.Check : Job.TryGetProperty("kind", out var kind) ? kind.ToString() : "";

    /// <summary>Turns an error in the job's spec into one in the workflow's.</summary>
    public SpecFault Place(SpecFault fault) => new(Pointer + fault.Pointer, Name == Group ? fault.Detail : $"In {Name}: {fault.Detail}");
}

/// <summary>The spec of a workflow, expanded into jobs. The kinds of those jobs validate them.</summary>
/// <param name="Steps">The jobs, in the order written.</param>
/// <param name="ParallelSteps">The max number that run at once.</param>
/// <param name="IsBackfill">Whether they are the runs of one spec for a range of dates.</param>
internal sealed partial record WorkflowSpec(IReadOnlyList<WorkflowStep> Steps, int ParallelSteps, bool IsBackfill)
{
    public const string Kind = "workflow";
    public const string Check = "check";

    /// <summary>The max number of jobs. The custom status has two characters for each.</summary>
    public const int MaxJobs = 1_000;

    public const int MaxParallelSteps = 256;

    /// <summary>The max size of all expanded specs.</summary>
    public const int MaxBytes = 32 * SpecJson.MaxBytes;

    private const string Index = "index";

    /// <summary>The fields of a step that are the workflow's, not the job's.</summary>
    private static readonly string[] s_stepFields = ["after", "forEach", "retries", "retryDelay", TransactionStep.Field];

    internal static class Fields
    {
        public static readonly SpecTable Table = JobSpec.Fields(Kind, "A workflow: jobs of any kind, run in dependency order.");

        public static readonly SpecTable StepTable = new("A job spec, or a check: a query that must return no rows.") { IsOpen = true };
        public static readonly SpecField<IReadOnlyList<string>> After = StepTable.Texts("after",
            "Steps that must complete first, in addition to those that write what this step reads.", MaxJobs);
        public static readonly SpecField<SpecReader?> ForEach = StepTable.Section("forEach", SpecTable.Anything,
            "Maps variables to lists. The step runs once for each combination of their values.");
        public static readonly SpecField<int?> StepRetries = StepTable.Integer("retries", 0, 20, "Overrides the workflow's retries.");
        public static readonly SpecField<TimeSpan?> StepRetryDelay = StepTable.Time("retryDelay", TimeSpan.Zero, TimeSpan.FromDays(1),
            "Overrides the workflow's retryDelay.");
        public static readonly SpecField<SpecReader?> Transaction = StepTable.Section(TransactionStep.Field, TransactionStep.Fields.Table,
            "Set by Pipeline on the steps that it makes of a script's statements between BEGIN and COMMIT.");
        public static readonly SpecField<string?> File = StepTable.Text("file",
            "For the command line: a .sql file or a job spec, relative to the workflow. The step's other fields override the file's.");

        public static readonly SpecTable StepsTable = new();
        public static readonly SpecField<SpecReader?> Step = StepsTable.OfAnyName().Section("step", StepTable);
        public static readonly SpecField<SpecReader?> Steps = Table.Section("steps", StepsTable, "The steps, by name.");
        public static readonly SpecField<IReadOnlyList<KeyValuePair<string, JsonElement>>> Parameters = Table.Values("parameters",
            "Values for the steps: 'day' sets ${day} in their fields and $day in their SQL.");
        public static readonly SpecField<int> ParallelSteps = Table.Integer("parallelSteps", 1, MaxParallelSteps, 8,
            "The maximum number of steps that run at once.");
        public static readonly SpecField<int> Retries = Table.Integer("retries", 0, 20, 0, "How often a failed step is run again.");
        public static readonly SpecField<TimeSpan> RetryDelay = Table.Time("retryDelay", TimeSpan.Zero, TimeSpan.FromDays(1),
            TimeSpan.FromSeconds(30), "The wait before a retry.");
        public static readonly SpecField<IReadOnlyList<string>> Select = Table.Texts("select",
            "Runs only these steps. '+a' adds all that 'a' waits for, and 'a+' all that wait for it.", MaxJobs);
        public static readonly SpecField<string?> OutputPrefix = Table.Text("outputPrefix",
            "A prefix for the datasets and models that the steps write, also where they read them.", maxLength: 40);
        public static readonly SpecField<SpecReader?> Backfill = Table.Section("backfill", BackfillSpec.Table,
            "Instead of steps: runs one spec for each date of a range.");
    }

    /// <summary>Reads as much of a spec as is valid, and adds the rest to <paramref name="faults"/>.</summary>
    public static WorkflowSpec Read(JobSpec spec, List<SpecFault> faults)
    {
        Nesting.EnsureStack();
        var reader = spec.Read(faults);
        var (section, backfill) = (reader.Read(Fields.Steps), reader.Read(Fields.Backfill));
        var parameters = reader.Read(Fields.Parameters).ToDictionary(StringComparer.Ordinal);
        var (parallel, retries, delay) = (reader.Read(Fields.ParallelSteps), reader.Read(Fields.Retries), reader.Read(Fields.RetryDelay));
        // They are applied and removed when a workflow is submitted.
        foreach (var field in ((string[])["select", "outputPrefix"]).Where(reader.Has))
        {
            reader.PassOver(field);
            reader.Fault(field, "Only a workflow that is submitted by itself can have this, not a step or a backfill's job.");
        }
        reader.End();
        if (reader.Has("steps") == reader.Has("backfill") || section?.Names.Count == 0)
            reader.Fault("steps", "A workflow needs either \"steps\", with at least one step, or \"backfill\".");
        if (backfill is not null)
            return new WorkflowSpec(
                [.. BackfillSpec.Read(backfill, faults).Select(run => run with { Retries = retries, RetryDelay = delay })], parallel, true);
        if (section?.Names.Count > MaxJobs)
            throw TooLarge("/steps");

        var (steps, used, bytes) = (new List<WorkflowStep>(), new HashSet<string>(StringComparer.Ordinal), 0L);
        var names = section?.Names ?? [];
        foreach (var name in names)
        {
            if (!StepName().IsMatch(name))
                section!.Fault(name, "A step name must have up to 40 letters, digits, '_' and single '-', and start with a letter.");
            else if (names.First(other => other.Equals(name, StringComparison.OrdinalIgnoreCase)) is var first && first != name)
                section!.Fault(name, $"Step names must differ in more than case: there is a step '{first}'.");
            if (!section!.Has(name))
                section.Fault(name, "Must be an object; got null.");
            if (section.Read(Fields.Step, name) is not { } step)
                continue;
            var template = ReadStep(step, name, names, retries, delay);
            foreach (var job in Expand(spec.Name, template, step.Read(Fields.ForEach), parameters, used, faults))
            {
                steps.Add(job);
                if (steps.Count > MaxJobs || (bytes += job.Job.GetRawText().Length) > MaxBytes)
                    throw TooLarge(job.Pointer);
            }
        }
        // As in a query, a parameter that nothing uses is most likely misspelled.
        foreach (var unused in faults.Count == 0 ? parameters.Keys.Except(used) : [])
            faults.Add(
                new SpecFault($"/parameters/{SpecReader.Escape(unused)}", $"No step uses '{unused}'.{NearestName.Hint(unused, used)}"));
        return new WorkflowSpec(steps, parallel, false);
    }

    public static SpecException TooLarge(string pointer) => new(pointer,
        $"A workflow can have at most {MaxJobs:N0} jobs, with {ByteSize.Format(MaxBytes)} of specs. Split it into several.");

    private static WorkflowStep ReadStep(SpecReader step, string name, IReadOnlyList<string> names, int retries, TimeSpan delay)
    {
        var after = step.Read(Fields.After);
        foreach (var (index, other) in after.Index().Where(other => !names.Contains(other.Item)))
            step.Fault(
                "after", index, $"There is no step '{SpecValue.Shorten(other)}'.{NearestName.Hint(SpecValue.Shorten(other), names)}");
        if (step.Read(Fields.File) is not null)
            step.Fault("file", "Only the command line reads files. Submit the workflow with it, or put the file's content into the step.");
        if (step.Has("id"))
            step.Fault("id", "A step's job id is derived from the workflow's. Remove this field.");
        if (JobSchedule.IsIn(step.Element))
            step.Fault("schedule", "A step cannot have a schedule. Give it to the workflow.");
        var isCheck = step.Element.TryGetProperty("kind", out var kind) && kind.ValueKind == JsonValueKind.String
            && kind.ValueEquals(Check);
        if (isCheck && step.Has("output"))
            step.Fault("output", "A check writes no dataset. The rows that fail it are its job's result.");
        return new WorkflowStep(name, name, $"/steps/{SpecReader.Escape(name)}", step.Element)
        {
            After = after,
            IsCheck = isCheck,
            Transaction = TransactionStep.Read(step.Read(Fields.Transaction)),
            Retries = step.Read(Fields.StepRetries) ?? retries,
            RetryDelay = step.Read(Fields.StepRetryDelay) ?? delay,
        };
    }

    private static IEnumerable<WorkflowStep> Expand(
        string workflow, WorkflowStep step, SpecReader? forEach, Dictionary<string, JsonElement> parameters, ISet<string> used,
        List<SpecFault> faults)
    {
        var before = faults.Count;
        var lists = forEach is null ? [] : ReadLists(forEach, $"{step.Pointer}/forEach", parameters, used, faults);
        var count = lists.Aggregate(1L, (product, list) => Math.Min(product * list.Items.Length, MaxJobs + 1));
        if (count > MaxJobs)
            throw TooLarge($"{step.Pointer}/forEach");
        // Errors would repeat for each value.
        for (var index = 0; index < count && faults.Count == before; index++)
        {
            var (values, rest) = (new Dictionary<string, JsonElement>(parameters, StringComparer.Ordinal), index);
            if (forEach is not null)
                values[Index] = JsonSerializer.SerializeToElement(index + 1);
            foreach (var (variable, items) in Enumerable.Reverse(lists))
                (values[variable], rest) = (items[rest % items.Length], rest / items.Length);
            var fields = step.Job.EnumerateObject()
                .Where(field => !s_stepFields.Contains(field.Name) && field.Name is not ("file" or "id"));
            var job = new StepTemplate(values, used, faults).Apply(fields, step.Pointer);
            if (step.IsCheck || (job["kind"] is null && job["query"] is not null))
                job["kind"] = "batch";
            job["name"] ??= forEach is null ? step.Name : $"{step.Name}-{index + 1}";
            IncrementalSteps.Claim(job, workflow);
            yield return step with
            {
                Name = forEach is null ? step.Name : $"{step.Name}[{index + 1}]",
                Job = JsonSerializer.SerializeToElement(job, StoredJson.Options),
            };
        }
    }

    private static List<(string Variable, JsonElement[] Items)> ReadLists(
        SpecReader forEach, string pointer, Dictionary<string, JsonElement> parameters, ISet<string> used, List<SpecFault> faults)
    {
        var lists = new List<(string, JsonElement[])>();
        var template = new StepTemplate(parameters, used, faults);
        if (forEach.Names.Count == 0)
            forEach.Fault(null, "Name at least one variable and its values: { \"region\": [\"eu\", \"us\"] }.");
        foreach (var variable in forEach.Element.EnumerateObject())
        {
            if (!StepTemplate.IsName(variable.Name) || variable.Name == Index || parameters.ContainsKey(variable.Name))
                forEach.Fault(variable.Name, $"A variable needs a name of letters, digits and '_' that is not '{Index}' or a parameter's.");
            else if (template.Fill(variable.Value, $"{pointer}/{variable.Name}") is JsonArray { Count: > 0 } items)
                lists.Add((variable.Name, [.. JsonSerializer.SerializeToElement(items).EnumerateArray()]));
            else
                forEach.Fault(variable.Name, "Must be a list with at least one value, or a parameter that holds one: \"${regions}\".");
        }
        return lists;
    }

    // A job id has "--" between the workflow and the step.
    [GeneratedRegex(@"^(?=.{1,40}\z)[A-Za-z](-?[A-Za-z0-9_])*\z")]
    private static partial Regex StepName();
}
