using PrettyPrompt.Consoles;

namespace Pipeline.Tests.Cli;

/// <summary>A keyboard on which the letters of a text are pressed one by one, without a screen. <c>↑</c> is that key, and <c>\u0004</c> is Ctrl-D.</summary>
internal sealed class TypedKeys(string keys) : IConsole
{
    private readonly Queue<char> _left = new(keys);

    public event ConsoleCancelEventHandler CancelKeyPress
    {
        add { }
        remove { }
    }

    public int CursorTop => 0;

    public int BufferWidth { get; init; } = 100;

    public int WindowHeight => 40;

    public int WindowTop => 0;

    // More keys at once would be a text that is pasted.
    public bool KeyAvailable => false;

    public bool CaptureControlC { get; set; }

    public bool IsErrorRedirected => true;

    public ConsoleKeyInfo ReadKey(bool intercept) => _left.Dequeue() switch
    {
        '\r' => new ConsoleKeyInfo('\r', ConsoleKey.Enter, shift: false, alt: false, control: false),
        '\t' => new ConsoleKeyInfo('\t', ConsoleKey.Tab, shift: false, alt: false, control: false),
        '↑' => new ConsoleKeyInfo('\0', ConsoleKey.UpArrow, shift: false, alt: false, control: false),
        '\u0004' => new ConsoleKeyInfo('\u0004', ConsoleKey.D, shift: false, alt: false, control: true),
        var letter => new ConsoleKeyInfo(letter, ConsoleKey.None, shift: false, alt: false, control: false),
    };

    public void Write(string? value)
    {
    }

    public void WriteLine(string? value)
    {
    }

    public void WriteError(string? value)
    {
    }

    public void WriteErrorLine(string? value)
    {
    }

    public void Write(ReadOnlySpan<char> value)
    {
    }

    public void WriteLine(ReadOnlySpan<char> value)
    {
    }

    public void WriteError(ReadOnlySpan<char> value)
    {
    }

    public void WriteErrorLine(ReadOnlySpan<char> value)
    {
    }

    public void Clear()
    {
    }

    public void ShowCursor()
    {
    }

    public void HideCursor()
    {
    }

    public void InitVirtualTerminalProcessing()
    {
    }
}
