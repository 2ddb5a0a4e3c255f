using System.Collections.Concurrent;
using TorchSharp;
using TorchSharp.Modules;
using static TorchSharp.torch;

namespace Pipeline.Training;

/// <summary>
/// Reads the layers of a network from its TorchVision module. A module could neither be exported to ONNX nor share the flat weights, so
/// only its structure and its names are used.
/// </summary>
internal static class TorchVisionLayers
{
    private static readonly ConcurrentDictionary<string, IReadOnlyList<LayerSpec>> s_layers = [];
    private static readonly LayerSpec s_relu = new("relu");
    private static readonly LayerSpec s_pool = new("global-average-pool");

    /// <summary>The layers of one of <see cref="VisionModels.Names"/>.</summary>
    /// <exception cref="TorchUnavailableException">PyTorch cannot be loaded.</exception>
    public static IReadOnlyList<LayerSpec> Of(string architecture)
    {
        TorchLibrary.EnsureLoaded();
        return s_layers.GetOrAdd(architecture, Read);
    }

    private static List<LayerSpec> Read(string architecture)
    {
        using var scope = NewDisposeScope();
        using nn.Module module = architecture switch
        {
            "resnet18" => torchvision.models.resnet18(num_classes: 1),
            "resnet34" => torchvision.models.resnet34(num_classes: 1),
            "resnet50" => torchvision.models.resnet50(num_classes: 1),
            "mobilenet_v2" => torchvision.models.mobilenet_v2(num_classes: 1),
            _ => throw new ArgumentOutOfRangeException(nameof(architecture), architecture, "There is no such network."),
        };
        return module is ResNet
            ? [.. Children(module, "", "conv1 bn1 relu maxpool layer1 layer2 layer3 layer4"), s_pool, .. Children(module, "", "fc")]
            : [.. Children(module, "", "features"), s_pool, .. Children(module, "", "classifier")];
    }

    // A module lists its children in the order of its fields, which is not the order of its computation.
    private static List<LayerSpec> Children(nn.Module parent, string prefix, string order) =>
    [
        .. order.Split(' ').Join(parent.named_children(), name => name, child => child.name, (_, child) => child)
            .SelectMany(child => Convert(child.module, prefix + child.name)),
    ];

    private static List<LayerSpec> Convert(nn.Module module, string path)
    {
        Nesting.EnsureStack();
        return module switch
        {
            Sequential => [.. module.named_children().SelectMany(child => Convert(child.module, $"{path}.{child.name}"))],
            Conv2d convolution => [Convolution(convolution, path)],
            BatchNorm2d => [new("batch-norm") { Name = path }],
            Linear => [new("linear") { Name = path }],
            MaxPool2d pool =>
                [new("max-pool") { Kernel = (int)pool.kernel_size[0], Stride = (int)pool.stride[0], Padding = (int)pool.padding[0] }],
            Dropout dropout => [new("dropout") { Rate = dropout.p }],
            ReLU => [s_relu],
            ReLU6 => [new("relu6")],
            _ => Block(module, $"{path}."),
        };
    }

    private static List<LayerSpec> Block(nn.Module block, string prefix)
    {
        switch (block.GetType().Name)
        {
            case "BasicBlock" or "Bottleneck":
                var residual = new LayerSpec("residual") { Layers = Children(block, prefix, "conv1 bn1 relu1 conv2 bn2 relu2 conv3 bn3") };
                return [Children(block, prefix, "downsample") is [_, ..] down ? residual with { Shortcut = down } : residual, s_relu];
            case "InvertedResidual":
                var layers = Children(block, prefix, "conv");
                var first = (Conv2d)block.named_modules().Single(inner => prefix + inner.name == layers[0].Name).module;
                var keepsShape = first.in_channels == layers[^2].Filters && layers.All(layer => layer.Stride <= 1);
                return keepsShape ? [new("residual") { Layers = layers }] : layers;
            default:
                throw new NotSupportedException($"TorchVision's module {block.GetType().Name} is not supported.");
        }
    }

    private static LayerSpec Convolution(Conv2d module, string path) => new("conv2d")
    {
        Name = path,
        Filters = (int)module.out_channels,
        Kernel = (int)module.kernel_size[0],
        Stride = (int)module.stride[0],
        Padding = (int)module.padding![0],
        Groups = module.groups > 1 ? (int)module.groups : null,
        Bias = module.bias is not null,
    };
}
