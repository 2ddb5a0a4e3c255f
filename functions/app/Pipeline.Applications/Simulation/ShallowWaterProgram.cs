using System.Numerics.Tensors;
using Pipeline.Simulation.Grids;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Ranks;

namespace Pipeline.Simulation.Programs;

/// <summary>The shallow-water equations on the sphere. Depth is in the middle of cells, the wind on their western and southern edges
/// (Arakawa's C grid); no flow crosses a pole. Steps are of Runge and Kutta's kind with three stages, so a step looks three cells far.</summary>
internal sealed class ShallowWaterProgram(Sphere sphere, IShallowWaterFlow flow, double timeStep, int innerSteps) : SimulationProgram
{
    /// <summary>How far one time step looks, in cells.</summary>
    public const int Reach = 3;

    private CartesianTopology _topology = null!;
    private HaloField _depth = null!;
    private HaloField _east = null!;
    private HaloField _north = null!;
    private ShallowWaterKernel _kernel = null!;
    private double[] _ground = [];
    private double _time;

    public override double Time => _time;

    /// <summary>Whether it has the <see cref="PolarFilter"/>.</summary>
    public bool IsFiltered { get; init; }

    /// <summary>The standard deviation of the noise on the initial height, and its seed.</summary>
    public (double Metres, ulong Seed) Perturbation { get; init; }

    /// <summary>The smooth perturbation of the initial height and winds; null for none.</summary>
    public BalancedNoise? Eddies { get; init; }

    /// <inheritdoc cref="ProgramPlan.TotalSteps"/>
    public long? TotalSteps { get; init; }

    public override void Initialise(ICommunicator communicator)
    {
        _topology = IsFiltered ? new CartesianTopology(communicator.Size, 1, PeriodicRows: false, PeriodicColumns: true)
            : CartesianTopology.Balanced(communicator.Size, sphere.Rows, sphere.Columns, periodicRows: false, periodicColumns: true);
        var window = _topology.Share(communicator.Rank, sphere.Rows, sphere.Columns);
        var halo = Reach * innerSteps;
        var half = sphere.LongitudeStep / 2;
        _depth = Sample(FlowField.Surface, window, sphere.Longitude, sphere.Latitude);
        _east = Sample(FlowField.Eastward, window, column => sphere.Longitude(column) - half, sphere.Latitude);
        _north = Sample(FlowField.Northward, window, sphere.Longitude, sphere.EdgeLatitude);
        if (window.Top == 0)
            _north.Row(0)[..window.Width].Clear();
        var ground = flow.Near(
            FlowField.Ground, Enumerable.Range(window.Left - halo, window.Width + 2 * halo).Select(sphere.Wrap).Select(sphere.Longitude),
            Enumerable.Range(window.Top - halo, window.Height + 2 * halo).Select(sphere.Latitude));
        _kernel = new ShallowWaterKernel(sphere, flow, ground, window, halo) { Filter = IsFiltered ? new PolarFilter(sphere) : null };
        _ground = new double[window.Count];
        for (var cell = 0; cell < _ground.Length; cell++)
        {
            var (row, column) = Math.DivRem(cell, window.Width);
            _ground[cell] = ground(sphere.Longitude(window.Left + column), sphere.Latitude(window.Top + row));
            _depth.Row(row)[column] -= _ground[cell] - Noise(window.Top + row, window.Left + column);
        }
    }

    public override IEnumerable<int> Partners(ICommunicator communicator) => _topology.Neighbours(communicator.Rank);

    public override void Send(ICommunicator communicator)
    {
        _depth.Send(communicator, 0);
        _east.Send(communicator, 9);
        _north.Send(communicator, 18);
    }

    public override void Superstep(ICommunicator communicator)
    {
        _depth.Receive(communicator, 0);
        _east.Receive(communicator, 9);
        _north.Receive(communicator, 18);
        for (var left = GridChecks.StepsOf(communicator.Superstep, innerSteps, TotalSteps) - 1; left >= 0; left--)
        {
            _kernel.Step(_depth, _east, _north, timeStep, Reach * left);
            _time += timeStep;
        }
    }

    public override void State(IArchive archive)
    {
        _depth.Archive(archive, "depth");
        _east.Archive(archive, "u");
        _north.Archive(archive, "v");
        archive.Value("time", ref _time);
    }

    public override void Output(IArchive archive)
    {
        var window = _depth.Window;
        for (var row = 0; row < window.Height; row++)
        {
            TensorPrimitives.Add(
                _depth.Row(row)[..window.Width], _ground.AsSpan(row * window.Width, window.Width),
                _kernel.Scratch[(row * _depth.Stride)..]);
        }
        archive.Array("height", window, _kernel.Scratch, _depth.Stride);
        _east.Archive(archive, "u");
        _north.Archive(archive, "v");
    }

    public override void Diagnose(Diagnostics diagnostics)
    {
        var window = _depth.Window;
        var steady = flow.IsSteady ? flow.Near(FlowField.Surface, [], []) : null;
        var (mass, energy, error, square, fastest) = (0.0, 0.0, 0.0, 0.0, 0.0);
        for (var row = 0; row < window.Height; row++)
        {
            var area = sphere.Area(window.Top + row);
            for (var column = 0; column < window.Width; column++)
            {
                var (h, u, v, ground) = (_depth.Row(row)[column], _east.Row(row)[column], _north.Row(row)[column], Ground(row, column));
                mass += area * h;
                energy += area * (h * (u * u + v * v) / 2 + Sphere.Gravity * h * (h / 2 + ground));
                fastest = Math.Max(fastest, Math.Sqrt(u * u + v * v));
                if (steady is null)
                    continue;
                var exact = steady(sphere.Longitude(window.Left + column), sphere.Latitude(window.Top + row));
                error += area * (h + ground - exact) * (h + ground - exact);
                square += area * exact * exact;
            }
        }
        diagnostics.Sum("mass", mass);
        diagnostics.Sum("energy", energy);
        diagnostics.Max("fastest", fastest);
        if (!flow.IsSteady)
            return;
        // Steady: what differs from the start is error. Squares, because squares can be summed.
        diagnostics.Sum("squaredError", error);
        diagnostics.Sum("squaredHeight", square);
    }

    private double Ground(int row, int column) => _ground[(row * _depth.Window.Width) + column];

    private double Noise(int row, int column) => Perturbation.Metres == 0 ? 0
        : Perturbation.Metres * Philox.Normals(Perturbation.Seed, (ulong)((row * sphere.Columns) + column)).Item1;

    private HaloField Sample(FlowField field, Window window, Func<int, double> longitudeOf, Func<int, double> latitudeOf)
    {
        double[] longitudes = [.. Enumerable.Range(window.Left, window.Width).Select(longitudeOf)];
        double[] latitudes = [.. Enumerable.Range(window.Top, window.Height).Select(latitudeOf)];
        var (valueAt, cells) = (flow.Near(field, longitudes, latitudes), new HaloField(_topology, window, Reach * innerSteps));
        for (var row = 0; row < window.Height; row++)
        {
            for (var column = 0; column < window.Width; column++)
            {
                cells.Row(row)[column] = valueAt(longitudes[column], latitudes[row]);
                if (Eddies is not null) cells.Row(row)[column] += Eddies.At(field, longitudes[column], latitudes[row]);
            }
        }
        return cells;
    }
}
