using System.Text.Json.Nodes;

namespace Pipeline.Training;

/// <summary>A request to import an ONNX model.</summary>
/// <param name="Onnx">The ONNX file, in base64.</param>
/// <param name="Features">The columns that it reads, in the order of its inputs. By default the names of its inputs.</param>
/// <param name="Classes">The names of its classes, in the order of its outputs. By default those in the file, or numbers from 0.</param>
internal sealed record ModelImport(byte[] Onnx, IReadOnlyList<string>? Features = null, IReadOnlyList<string>? Classes = null)
{
    /// <summary>For a model of images: exif, resize, mean and std, as in data.image of a training.</summary>
    public JsonObject? Image { get; init; }

    /// <summary>The max size of the file. Its base64 must fit in a request to Azure Functions.</summary>
    public const int MaxBytes = 150 * 1000 * 1000;
}
