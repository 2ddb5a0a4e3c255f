using TorchSharp;

namespace Pipeline.Training;

/// <summary>
/// Numbers for native operations. One that is only converted on the way may be collected, and its memory freed, while the operation still reads it.
/// </summary>
internal sealed class Scalars : IDisposable
{
    private readonly List<Scalar> _all = [];

    /// <summary>The factor of a plain sum, which TorchSharp would make anew each time.</summary>
    public static Scalar One { get; } = 1;

    /// <summary>A number that stays until this is disposed.</summary>
    public Scalar Of(double value)
    {
        Scalar scalar = value;
        _all.Add(scalar);
        return scalar;
    }

    public void Dispose() => _all.ForEach(s => s.Dispose());
}
