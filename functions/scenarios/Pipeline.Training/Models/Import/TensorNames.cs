using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Training;

/// <summary>Renames the tensors that wrappers and other libraries save for torchvision's networks.</summary>
internal static partial class TensorNames
{
    // The first tensor of a ResNet and of MobileNetV2.
    private static readonly string[] s_first = ["conv1.weight", "features.0.0.weight"];

    /// <summary>The tensors without a prefix, such as DataParallel's <c>module.</c>, and not named as Hugging Face names them.</summary>
    /// <exception cref="InvalidDataException">They belong to a network that only resembles torchvision's.</exception>
    public static Dictionary<string, StoredTensor> AsInTorchVision(Dictionary<string, StoredTensor> tensors)
    {
        if (tensors.Keys.Any(name => name.Contains("conv_stem.first_conv.", StringComparison.Ordinal)))
        {
            throw new InvalidDataException(
                "These are weights of Hugging Face's MobileNetV2, which pads and normalises as TensorFlow does, so they would not work.");
        }

        var renamed = tensors.Select(tensor => (Name: FromHuggingFace(tensor.Key), Tensor: tensor.Value)).ToList();
        var prefix = renamed.SelectMany(_ => s_first, (one, first) => PrefixOf(one.Name, first)).OfType<string>().MinBy(own => own.Length);
        var isHuggingFace = renamed.Exists(one => !tensors.ContainsKey(one.Name));
        return renamed.Select(one => (Name: Shorten(one.Name), one.Tensor)).DistinctBy(one => one.Name).ToDictionary();

        string Shorten(string name)
        {
            if (isHuggingFace) name = Classifier().Replace(name, "fc.");
            return prefix is not null && name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..] : name;
        }
    }

    private static string? PrefixOf(string name, string first) =>
        $".{name}".EndsWith($".{first}", StringComparison.Ordinal) ? name[..^first.Length] : null;

    private static string FromHuggingFace(string name)
    {
        if (ResNetTensor().Match(name) is not { Success: true } match) return name;
        var (isConvolution, parameter) = (match.Groups["kind"].Value == "convolution", match.Groups["parameter"].Value);
        var kind = isConvolution ? "conv" : "bn";
        if (!match.Groups["stage"].Success) return $"{kind}1.{parameter}";
        var block = $"layer{FromOne("stage")}.{match.Groups["block"].Value}";
        if (match.Groups["layer"].Success) return $"{block}.{kind}{FromOne("layer")}.{parameter}";
        return $"{block}.downsample.{(isConvolution ? "0" : "1")}.{parameter}";

        string FromOne(string group) => DataIndex.Name(int.Parse(match.Groups[group].Value, CultureInfo.InvariantCulture) + 1);
    }

    [GeneratedRegex("""
        (^|\.) (embedder\.embedder | encoder\.stages\.(?<stage>[0-9])\.layers\.(?<block>[0-9]+)\.(layer\.(?<layer>[0-9])|shortcut))
        \.(?<kind>convolution|normalization) \.(?<parameter>\w+)$
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex ResNetTensor();

    [GeneratedRegex(@"^(\w+\.)*classifier\.1\.")]
    private static partial Regex Classifier();
}
