using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>pseudonym VALUE</c>: the pseudonym of a value; and the verbs about the keys.</summary>
internal sealed class PseudonymCommand : Verb
{
    private readonly Argument<string> _value = ValueArgument();

    public PseudonymCommand()
        : base("pseudonym", "Look up a pseudonym, delete its key, or rotate the master key")
    {
        Arguments.Add(_value);
        Subcommands.Add(new PseudonymForgetCommand());
        Subcommands.Add(new PseudonymRotateCommand());
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("pseudonym anna@example.org", "look up the address's pseudonym"), ("pseudonym forget anna@example.org", "unlink the address from its pseudonym")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var value = await ReadAsync(context, parsed.GetRequiredValue(_value));
        await using var app = await context.ConnectAsync();
        context.Out.WriteLine((await app.Client.FindPseudonymAsync(value, context.Interrupted)).Pseudonym);
    }

    public static Argument<string> ValueArgument() => new("VALUE") { Description = "The original value, or - to read it from standard input and keep it out of shell history" };

    /// <summary>The value, without the end of the line that it came in.</summary>
    public static async Task<string> ReadAsync(CliContext context, string value)
    {
        if (value != "-") return value;
        using var reader = StrictText.Read(context.Environment.OpenInput());
        return (await reader.ReadToEndAsync(context.Interrupted)).TrimEnd('\r', '\n');
    }
}

/// <summary><c>pseudonym forget VALUE</c>: deletes the key of a value.</summary>
internal sealed class PseudonymForgetCommand : Verb
{
    private readonly Argument<string> _value = PseudonymCommand.ValueArgument();

    public PseudonymForgetCommand()
        : base("forget", "Permanently delete a value's key, so that its pseudonym can no longer be looked up") => Arguments.Add(_value);

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var value = await PseudonymCommand.ReadAsync(context, parsed.GetRequiredValue(_value));
        await using var app = await context.ConnectAsync();
        await app.Client.ForgetPseudonymAsync(value, context.Interrupted);
        context.Note("Key deleted. Existing rows remain, but their pseudonym can no longer be linked to the value. New rows get a new one.");
    }
}

/// <summary><c>pseudonym rotate</c>: replaces the key of all.</summary>
internal sealed class PseudonymRotateCommand : Verb
{
    public PseudonymRotateCommand()
        : base("rotate", "Rotate the master key and remap the pseudonyms in all datasets")
    {
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        var rotated = await app.Client.RotatePseudonymsAsync(context.Interrupted);
        foreach (var dataset in rotated.Datasets ?? [])
        {
            var columns = (await app.Client.GetPseudonymsAsync(dataset, context.Interrupted)).Columns;
            if (columns.Count > 0) await app.Client.SetPseudonymsAsync(dataset, columns, context.Interrupted);
            context.Note($"Dataset {Shown.Text(dataset)} was remapped.");
        }

        var obstacles = new Dictionary<string, string>();
        foreach (var dataset in rotated.OutdatedCopies?.Keys ?? [])
        {
            try
            {
                await app.Client.RemapPseudonymsAsync(dataset, context.Interrupted);
                context.Note($"The pseudonyms that dataset {Shown.Text(dataset)} had copied were remapped.");
            }
            catch (CliException e)
            {
                obstacles[dataset] = e.Message;
            }
        }

        var copies = (await app.Client.GetPseudonymKeyAsync(context.Interrupted)).OutdatedCopies?.ToList() ?? [];
        foreach (var (dataset, columns) in copies)
        {
            context.Note($"Warning: dataset {Shown.Text(dataset)} keeps old pseudonyms in {Shown.Text(string.Join(", ", columns))}, "
                + $"which no longer join. {Shown.Text(obstacles.GetValueOrDefault(dataset, "Recompute it."))}");
        }

        context.Note($"All {(copies.Count > 0 ? "other " : "")}pseudonyms now start with psn{Shown.Number(rotated.Generation)}-.");
    }
}

/// <summary><c>datasets pseudonyms DATASET [COLUMNS]</c>: which columns are pseudonymised.</summary>
internal sealed class DatasetPseudonymsCommand : Verb
{
    private readonly Argument<string> _dataset = new("DATASET") { Description = "The dataset, which need not exist yet" };
    private readonly Argument<string?> _columns = new("COLUMNS") { Description = "Comma-separated columns; 'none' turns pseudonymisation off for new rows", Arity = ArgumentArity.ZeroOrOne };

    public DatasetPseudonymsCommand()
        : base("pseudonyms", "Show or set the pseudonymised columns of a dataset")
    {
        Arguments.Add(_dataset);
        Arguments.Add(_columns);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var (dataset, columns) = (parsed.GetRequiredValue(_dataset), parsed.GetValue(_columns));
        await using var app = await context.ConnectAsync();
        var view = columns is null
            ? await app.Client.GetPseudonymsAsync(dataset, context.Interrupted)
            : await app.Client.SetPseudonymsAsync(dataset, Read(columns), context.Interrupted);
        context.Out.WriteLine(view.Columns.Count == 0 ? "none" : string.Join(",", view.Columns));
    }

    /// <summary>Reads names that are separated by commas.</summary>
    public static IReadOnlyList<string> Read(string columns) =>
        columns == "none" ? [] : columns.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
