using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>A LightGBM model in training, through LightGBM's C API.</summary>
internal sealed partial class Booster : IDisposable
{
    private const int TrainingData = 0;
    private const int ValidationData = 1;

    private nint _handle;

    /// <param name="parameters">LightGBM's parameters, as <c>key=value</c> with spaces between. They must select a single metric.</param>
    /// <param name="training">The training rows, which must outlive it.</param>
    /// <param name="validation">The validation rows, likewise.</param>
    public Booster(string parameters, LightGbmDataset training, LightGbmDataset validation)
    {
        try
        {
            LightGbmNetwork.Run(() => Check(LGBM_BoosterCreate(training.Handle, parameters, out _handle)));
            Check(LGBM_BoosterAddValidData(_handle, validation.Handle));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public void AddRound() => LightGbmNetwork.Run(() => Check(LGBM_BoosterUpdateOneIter(_handle, out _)));

    /// <summary>The rounds in the model. LightGBM drops those that find no split.</summary>
    public int StoredRounds()
    {
        Check(LGBM_BoosterGetCurrentIteration(_handle, out var rounds));
        return rounds;
    }

    public double TrainLoss()
    {
        Check(LGBM_BoosterGetEval(_handle, TrainingData, out _, out var loss));
        return loss;
    }

    /// <summary>The value or probability of each validation row; with more than two classes, class by class.</summary>
    public double[] ValidationPredictions()
    {
        Check(LGBM_BoosterGetNumPredict(_handle, ValidationData, out var count));
        var predictions = new double[count];
        Check(LGBM_BoosterGetPredict(_handle, ValidationData, out _, predictions));
        return predictions;
    }

    /// <summary>The first rounds, in LightGBM's text format.</summary>
    public byte[] Save(int rounds)
    {
        Check(LGBM_BoosterSaveModelToString(_handle, 0, rounds, 0, 0, out var length, []));
        var terminated = new byte[length];
        Check(LGBM_BoosterSaveModelToString(_handle, 0, rounds, 0, length, out _, terminated));
        return terminated[..^1];
    }

    public void Dispose()
    {
        _ = LGBM_BoosterFree(_handle);
        _handle = 0;
    }

    /// <exception cref="TrainingException">A call to LightGBM on this thread has returned a failure.</exception>
    public static void Check(int status)
    {
        if (status == 0)
            return;
        var message = Marshal.PtrToStringUTF8(LGBM_GetLastError())?.Trim();
        throw new TrainingException($"LightGBM failed: {message}", "Check the settings in 'model', or use another model.");
    }

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial nint LGBM_GetLastError();

    [LibraryImport(LightGbmLibrary.Name, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int LGBM_BoosterCreate(nint dataset, string parameters, out nint booster);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_BoosterAddValidData(nint booster, nint dataset);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_BoosterUpdateOneIter(nint booster, out int foundNoSplit);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_BoosterGetCurrentIteration(nint booster, out int rounds);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_BoosterGetEval(nint booster, int data, out int count, out double metric);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_BoosterGetNumPredict(nint booster, int data, out long count);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_BoosterGetPredict(nint booster, int data, out long count, Span<double> predictions);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_BoosterSaveModelToString(
        nint booster, int firstRound, int rounds, int importanceType, long capacity, out long length, Span<byte> text);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_BoosterFree(nint booster);
}
