using System.Globalization;
using Pipeline.Simulation.Grids;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Ranks;

namespace Pipeline.Simulation.Programs;

/// <summary>Solves A x = b until the true residual b - A x is small enough.</summary>
/// <remarks>The residual of the recurrence drifts away from the true one, so it only decides when to compute that. If the true one is
/// too large, the method restarts from it for as long as that halves it.</remarks>
internal sealed class ConjugateGradientProgram(
    SparseMatrix matrix, double[] right, double tolerance, bool precondition, long maxIterations = long.MaxValue) : SimulationProgram
{
    /// <summary>The max number of times that the true residual is computed. Each takes two supersteps.</summary>
    public const int MaxChecks = 5;

    private const int Iterating = 0;
    private const int Gathering = 1;
    private const int Checking = 2;

    private readonly ConjugateGradients _solver = new(matrix, precondition);
    private readonly double _norm = Math.Sqrt(right.Sum(b => b * b));
    private int _phase;
    private int _checks;
    private double _lastChecked = double.MaxValue;
    private bool _done;

    public override double Time => _solver.Iteration;

    public override bool IsDone => _done;

    private double Goal => tolerance * _norm;

    private bool HasConverged => _done && _solver.ResidualNorm <= Goal;

    public override void Initialise(ICommunicator communicator)
    {
        _solver.Initialise(communicator);
        _solver.Start(right.AsSpan(_solver.First, _solver.Solution.Length));
    }

    public override void Send(ICommunicator communicator)
    {
        if (_phase == Gathering)
            _solver.SendSolution(communicator);
        else
            _solver.Send(communicator);
    }

    public override void Superstep(ICommunicator communicator)
    {
        if (_phase == Gathering)
        {
            _solver.Restart(communicator, right);
            _phase = Checking;
            return;
        }

        var arrived = _solver.Arrived(communicator);
        _solver.Advance(communicator);
        if (arrived is not { } residual)
            return;
        var stops = residual <= Goal || _solver.Iteration >= maxIterations;
        if (_phase == Checking)
        {
            _done = stops || residual > _lastChecked / 2 || ++_checks == MaxChecks;
            (_phase, _lastChecked) = (Iterating, residual);
        }
        else if (stops)
        {
            _phase = Gathering;
        }
    }

    public override void Finish(ICommunicator communicator)
    {
        if (HasConverged)
            return;
        var residual = _solver.ResidualNorm;
        var advice = _done && _solver.Iteration < maxIterations
            ? string.Create(CultureInfo.InvariantCulture,
                $"Rounding errors prevent a smaller residual for this matrix. Set 'tolerance' to {3 * residual / _norm:0e0} or more.")
            : $"Raise 'maxIterations' or 'tolerance'{(precondition ? "" : ", or set 'preconditioner' to 'jacobi'")}. "
                + "If more iterations do not help, the matrix is nearly singular.";
        var reached = string.Create(CultureInfo.InvariantCulture,
            $"after {_solver.Iteration:N0} iterations the residual is {residual:g3}; the target is {Goal:g3}");
        throw new SimulationException($"Conjugate gradients did not converge: {reached}.", advice);
    }

    public override void State(IArchive archive)
    {
        _solver.Archive(archive);
        archive.Value("done", ref _done);
        // Checkpoints of store formats 1 and 2 may lack these.
        if (archive is Snapshot.Reader reader && !reader.HasValue("phase"))
            return;
        archive.Value("phase", ref _phase);
        archive.Value("checks", ref _checks);
        archive.Value("lastChecked", ref _lastChecked);
    }

    public override void Output(IArchive archive) =>
        archive.Array("x", Window.Of(matrix.Size, _solver.First, _solver.Solution.Length), _solver.Solution);

    public override void Diagnose(Diagnostics diagnostics)
    {
        diagnostics.Max("iterations", _solver.Iteration);
        diagnostics.Max("residual", _solver.ResidualNorm);
        diagnostics.Max("goal", Goal);
        diagnostics.Max("converged", HasConverged ? 1 : 0);
    }
}
