package externaldns

import (
	"net/http"
	"net/http/httptest"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
)

func TestLegacyAnnotationsAreResolvedInJSONAndProtobuf(t *testing.T) {
	for _, mediaType := range []string{runtime.ContentTypeJSON, runtime.ContentTypeProtobuf} {
		for _, prefix := range []string{Prefix, AlphaPrefix} {
			format, _ := runtime.SerializerInfoForMediaType(scheme.Codecs.SupportedMediaTypes(), mediaType)
			ingress := networkingv1.Ingress{ObjectMeta: metav1.ObjectMeta{Name: "shop", Annotations: map[string]string{prefix + "ttl": "60"}}}
			api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", mediaType)
				encoder := scheme.Codecs.EncoderForVersion(format.Serializer, networkingv1.SchemeGroupVersion)
				if err := encoder.Encode(&networkingv1.IngressList{Items: []networkingv1.Ingress{ingress}}, w); err != nil {
					t.Error(err)
				}
			}))
			t.Cleanup(api.Close)

			client, err := Clients(withLegacyPrefix(&rest.Config{Host: api.URL}, Prefix)).KubeClient()
			if err != nil {
				t.Fatal(err)
			}
			list, err := client.NetworkingV1().Ingresses("").List(t.Context(), metav1.ListOptions{})
			if err != nil || len(list.Items) != 1 || list.Items[0].Annotations[Prefix+"ttl"] != "60" {
				t.Errorf("%s with the prefix %s: %v, %v", mediaType, prefix, list, err)
			}
		}
	}
}
