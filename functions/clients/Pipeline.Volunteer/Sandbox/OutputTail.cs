using System.Text;

namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>The last bytes of a stream.</summary>
internal sealed class OutputTail
{
    private const int MaxBytes = 16 << 10;

    private readonly List<byte> _bytes = [];

    public void Append(ReadOnlySpan<byte> bytes)
    {
        _bytes.AddRange(bytes[Math.Max(0, bytes.Length - MaxBytes)..]);
        if (_bytes.Count > 2 * MaxBytes)
            _bytes.RemoveRange(0, _bytes.Count - MaxBytes);
    }

    public override string ToString() => Encoding.UTF8.GetString([.. _bytes.TakeLast(MaxBytes)]);
}
