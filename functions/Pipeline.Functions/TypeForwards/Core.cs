// Public types that version 1.0 had in this assembly and that are now in Pipeline.Core.
using System.Runtime.CompilerServices;

[assembly: TypeForwardedTo(typeof(Pipeline.ByteSize))]
[assembly: TypeForwardedTo(typeof(Pipeline.Duration))]
[assembly: TypeForwardedTo(typeof(Pipeline.NearestName))]
[assembly: TypeForwardedTo(typeof(Pipeline.PipelineMeter))]
