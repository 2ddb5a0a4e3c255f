using System.Numerics;
using System.Security.Cryptography;

namespace Pipeline.Governance;

/// <summary>Gives random bytes.</summary>
internal delegate void RandomBytes(Span<byte> bytes);

/// <summary>Draws whole numbers around zero, each less likely than the one before it by the factor e^(-1/scale). All of it is whole-number arithmetic: noise
/// from floating-point numbers would show in its last digits what it was added to. The method is that of Canonne, Kamath and Steinke (2020).</summary>
internal sealed class DiscreteLaplace(RandomBytes random)
{
    // Scales are multiples of this fraction, rounded up.
    private const int Parts = 1024;

    /// <summary>Noise from the system's cryptographic generator.</summary>
    public static DiscreteLaplace Secure { get; } = new(RandomNumberGenerator.Fill);

    /// <summary>A number.</summary>
    /// <param name="scale">How far such numbers are from zero on average.</param>
    public BigInteger Draw(double scale)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(scale);
        var parts = new BigInteger(Math.Ceiling(scale * Parts));
        while (true)
        {
            var fraction = Below(parts);
            if (!IsHeads(fraction, parts))
                continue;
            var whole = BigInteger.Zero;
            while (IsHeads(1, 1))
                whole++;
            var size = (fraction + parts * whole) / Parts;
            var isNegative = Below(2).IsOne;
            // Zero has no sign, and must not come twice as often.
            if (!isNegative || !size.IsZero)
                return isNegative ? -size : size;
        }
    }

    // True with the probability e^-(numerator/denominator), for fractions of 0 to 1.
    private bool IsHeads(BigInteger numerator, BigInteger denominator)
    {
        var turn = 1;
        while (Below(denominator * turn) < numerator)
            turn++;
        return turn % 2 == 1;
    }

    // A number from zero to below a bound, all equally likely.
    private BigInteger Below(BigInteger bound)
    {
        var length = (int)(bound - 1).GetBitLength();
        if (length == 0)
            return BigInteger.Zero;
        Span<byte> bytes = stackalloc byte[(length + 7) / 8];
        while (true)
        {
            random(bytes);
            bytes[^1] &= (byte)(0xFF >> (bytes.Length * 8 - length));
            if (new BigInteger(bytes, isUnsigned: true) is var number && number < bound)
                return number;
        }
    }
}
