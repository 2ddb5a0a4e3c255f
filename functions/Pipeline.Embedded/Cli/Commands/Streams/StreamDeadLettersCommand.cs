using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>stream dead-letters NAME</c>, or <c>stream NAME dead-letters</c>: the events that a stream could not read, and why.</summary>
internal sealed class StreamDeadLettersCommand : Verb
{
    private const int UsualTop = 20;

    private readonly Argument<string> _name = new("NAME") { Description = "The stream", Arity = ArgumentArity.ZeroOrOne };
    private readonly Argument<string> _before;
    private readonly Option<int?> _top = CommonArguments.Number("--top", "N", $"Max dead letters to show [default: {UsualTop}]", 1, 1_000);
    private readonly Option<bool> _resend =
        new("--resend") { Description = "Have the stream read its dead letters again, after fixing it" };
    private readonly Option<bool> _discard =
        new("--discard") { Description = "Delete the dead letters, and accept that the result lacks them" };

    /// <param name="before">The name, where it stands before the verb.</param>
    public StreamDeadLettersCommand(Argument<string> before)
        : base("dead-letters", "Show the latest events that a stream's result lacks, and why; or resend or discard them")
    {
        _before = before;
        Arguments.Add(_name);
        Options.Add(_top);
        Options.Add(_resend);
        Options.Add(_discard);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples => [("stream dead-letters vwap --resend", "resend the events after a fix")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var name = parsed.GetValue(_name) ?? parsed.GetValue(_before)
            ?? throw new CliException(CliFault.Usage("Missing argument NAME for 'dead-letters'."));
        if (parsed.GetValue(_resend) && parsed.GetValue(_discard))
            throw new CliException(CliFault.Usage("Use either --resend or --discard."));
        await using var app = await context.ConnectAsync();
        if (parsed.GetValue(_discard))
        {
            await app.Client.DiscardDeadLettersAsync(name, context.Interrupted);
            context.Note($"Discarded the dead letters of stream {Shown.Text(name)}.");
            return;
        }
        if (parsed.GetValue(_resend))
        {
            var sent = await app.Client.ResendDeadLettersAsync(name, context.Interrupted);
            context.Note($"Resent {Shown.Count(sent.Events, "event")} to stream {Shown.Text(sent.Name)}.");
            return;
        }
        var top = parsed.GetValue(_top) ?? UsualTop;
        var letters = await app.Client.GetDeadLettersAsync(name, top, context.Interrupted);
        context.AnswerList(letters, CliJson.Readable.DeadLetters, StreamText.WriteCsv, StreamText.Table(letters), none: "There are no dead letters.");
        if (letters.Events.Count == top)
            context.Note("There may be older ones: --top shows more.");
        if (letters.Events.Count > 0)
            context.Note($"After a fix, 'stream dead-letters {name} --resend' reads them again. --discard accepts their loss.");
    }
}
