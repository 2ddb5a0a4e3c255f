using System.Text;
using Pipeline.Storage;

namespace Pipeline.Simulation.Programs;

/// <summary>Sparse systems of equations by conjugate gradients.</summary>
internal sealed class ConjugateGradientDefinition : ProgramDefinition
{
    // Of two supersteps each, which are counted as int where progress is shown.
    private const int MaxIterations = (int.MaxValue - 1) / 2;

    public override string Name => "conjugate-gradient";

    public override string Summary => "a sparse symmetric positive definite system in Matrix Market format, solved by conjugate gradients";

    public override SpecTable Parameters => Fields.Table;

    private static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Matrix = Table.Text("matrix", "A Matrix Market file in the datasets container, instead of matrixText.");
        public static readonly SpecField<string?> MatrixText = Table.Lines("matrixText", "The lines of the matrix in Matrix Market format.", maxLength: SpecJson.MaxBytes);
        public static readonly SpecField<string?> Right = Table.Text("right",
            "A Matrix Market file with the right-hand side; all ones by default.");
        public static readonly SpecField<double> Tolerance = Table.Number("tolerance", 1e-15, 1, 1e-10, "The relative residual at which to stop.");
        public static readonly SpecField<int?> MostIterations = Table.Integer("maxIterations", 1, MaxIterations, "Maximum number of iterations; ten times the rows by default.");
        public static readonly SpecField<string> Preconditioner = Table.Choice("preconditioner", ["jacobi", "none"], "jacobi", "The preconditioner.");
    }

    public override async Task<ProgramPlan?> PlanAsync(SpecReader parameters, RunShape run, ProgramInputs inputs, CancellationToken cancellationToken)
    {
        run.RefuseSteps("This program stops when the residual is small enough, or after the parameter 'maxIterations'. Remove 'steps'.");
        var (file, text, rightFile) = (parameters.Read(Fields.Matrix), parameters.Read(Fields.MatrixText), parameters.Read(Fields.Right));
        var (tolerance, most, preconditioner) = (parameters.Read(Fields.Tolerance), parameters.Read(Fields.MostIterations), parameters.Read(Fields.Preconditioner));
        if ((file is null) == (text is null))
        {
            parameters.Fault(file is null ? null : "matrixText", "Provide the matrix in Matrix Market format, "
                + "as either 'matrix' (a file in the datasets container) or 'matrixText' (inline).");
            return null;
        }
        var matrix = text is not null ? Parse(parameters, "matrixText", new StringReader(text), MatrixMarket.ReadMatrix) : await OpenAsync(parameters, "matrix", file!, inputs, MatrixMarket.ReadMatrix, cancellationToken);
        var right = rightFile is null ? matrix is null ? null : Enumerable.Repeat(1.0, matrix.Size).ToArray() : await OpenAsync(parameters, "right", rightFile, inputs, MatrixMarket.ReadVector, cancellationToken);
        if (matrix is null || right is null)
            return null;
        if (right.Length != matrix.Size)
            parameters.Fault("right", $"The right-hand side has {right.Length} elements; the matrix has {matrix.Size} rows.");
        if (run.Ranks > matrix.Size)
            run.Root.Fault("ranks", $"Cannot split {matrix.Size} rows across {run.Ranks} ranks. Use at most {matrix.Size} ranks.");
        var iterations = most ?? Math.Min(10L * matrix.Size, MaxIterations);
        return new ProgramPlan(
            () => new ConjugateGradientProgram(matrix, right, tolerance, preconditioner == "jacobi", iterations),
            Math.Min(2 * (iterations + ConjugateGradientProgram.MaxChecks) + 1, int.MaxValue),
            [$"{matrix.Size:N0} rows, {matrix.Values.Length:N0} elements, at most {iterations:N0} iterations of two supersteps"])
        {
            TimeUnit = "iterations",
            Solution = "x",
            Columns = new FieldAxis("index", 0, 1),
        };
    }

    private static async Task<T?> OpenAsync<T>(SpecReader parameters, string name, string path, ProgramInputs inputs, Func<TextReader, T> read, CancellationToken cancellationToken) where T : class
    {
        try
        {
            await using var stream = await inputs.OpenAsync(path, cancellationToken);
            if (stream is not null)
            {
                using var reader = new StreamReader(stream, Encoding.UTF8);
                var parsed = Parse(parameters, name, reader, read);
                // A compressed file's checksum follows its last element.
                if (parsed is not null)
                    await stream.CopyToAsync(Stream.Null, cancellationToken);
                return parsed;
            }
            parameters.Fault(name, $"There is no file '{path}' in the datasets container.");
        }
        catch (InvalidDataException)
        {
            parameters.Fault(name, $"'{path}' is corrupt or truncated. Upload it again.");
        }
        catch (StorageException e) when (e is not { IsUnavailable: true, IsTransient: true })
        {
            parameters.Fault(name, e.Message);
        }
        return null;
    }

    private static T? Parse<T>(SpecReader parameters, string name, TextReader text, Func<TextReader, T> read) where T : class
    {
        try
        {
            return read(text);
        }
        catch (FormatException e)
        {
            parameters.Fault(name, e.Message);
            return null;
        }
    }
}
