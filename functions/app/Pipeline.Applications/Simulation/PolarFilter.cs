using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace Pipeline.Simulation.Programs;

/// <summary>
/// Slows the short zonal waves near the poles, so that the cells at 60° set the time step and not the narrowest ones. The change x of a
/// row in each stage becomes the y with y - b δ²y = x. That keeps its sum, and so the mass, and it leaves a steady flow alone.
/// </summary>
/// <remarks>The equation is solved by one recursion eastwards and one westwards, for the three fields in the lanes of a vector.</remarks>
internal sealed class PolarFilter(Sphere sphere)
{
    /// <summary>The cosine of the latitude at which it begins.</summary>
    public const double Cosine = 0.5;

    // Terms that have decayed by e to this power are below the precision of a double.
    private const double Negligible = 40;

    private readonly Vector256<double>[] _line = new Vector256<double>[sphere.Columns];

    /// <summary>Filters the change of a whole row, and repeats the result in a margin at both ends.</summary>
    /// <param name="old">Depth and winds before the stage.</param>
    /// <param name="next">The same after it.</param>
    /// <param name="row">The row on the sphere.</param>
    /// <param name="start">The index of its first cell.</param>
    /// <param name="margin">The width of the margin.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Apply(double[][] old, double[][] next, int row, int start, int margin)
    {
        var (centre, edge) = (DecayAt(Math.Cos(sphere.Latitude(row))), DecayAt(sphere.EdgeCosine(row)));
        if (centre == 0 && edge == 0) return;
        var line = _line;
        var (h0, u0, v0) = (old[0], old[1], old[2]);
        var (h, u, v) = (next[0], next[1], next[2]);
        for (int i = 0, at = start; i < line.Length; i++, at++)
            line[i] = Vector256.Create(h[at] - h0[at], u[at] - u0[at], v[at] - v0[at], 0);
        Smooth(centre, edge, first: 0, step: 1);
        Smooth(centre, edge, first: line.Length - 1, step: -1);
        for (int i = 0, at = start; i < line.Length; i++, at++)
            (h[at], u[at], v[at]) = (h0[at] + line[i][0], u0[at] + line[i][1], v0[at] + line[i][2]);
        foreach (var field in next)
        {
            Array.Copy(field, start, field, start + line.Length, margin);
            Array.Copy(field, start + line.Length - margin, field, start - margin, margin);
        }
    }

    // A wave of k radians a cell has a frequency in proportion to sin(k/2) / (1 + 4b sin²(k/2)). This is the decay from cell to cell for
    // the least b with which no wave is faster than at the latitude where the filter begins.
    private static double DecayAt(double cosine)
    {
        var width = cosine / Cosine;
        if (width is 0 or >= 1) return 0;
        var b = width >= 0.5 ? ((1 / width) - 1) / 4 : 1 / (16 * width * width);
        return 2 * b / (1 + (2 * b) + Math.Sqrt(1 + (4 * b)));
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Smooth(double centre, double edge, int first, int step)
    {
        var line = _line;
        var decay = Vector256.Create(centre, centre, edge, 0);
        var gain = Vector256<double>.One - decay;
        // The row is a circle, so the recursion starts with what its last cells leave, summed over all turns.
        var terms = (int)Math.Min(line.Length, 1 - (Negligible / Math.Log(Math.Max(centre, edge))));
        var (state, power) = (Vector256<double>.Zero, Vector256<double>.One);
        for (var i = first + (step * (line.Length - terms)); (uint)i < line.Length; i += step)
            (state, power) = (Vector256.FusedMultiplyAdd(decay, state, gain * line[i]), power * decay);
        state /= Vector256<double>.One - power;
        for (var i = first; (uint)i < line.Length; i += step) line[i] = state = Vector256.FusedMultiplyAdd(decay, state, gain * line[i]);
    }
}
