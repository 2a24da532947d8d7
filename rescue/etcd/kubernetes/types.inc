// Made by make-types, at last of Kubernetes 1.38.0; types.h says how to read it.
R"(
admissionregistration.k8s.io/v1.ApplyConfiguration 1expression:s
admissionregistration.k8s.io/v1.AuditAnnotation 1key:s 2valueExpression:s
admissionregistration.k8s.io/v1.JSONPatch 1expression:s
admissionregistration.k8s.io/v1.MatchCondition 1name:s 2expression:s
admissionregistration.k8s.io/v1.MatchResources 1namespaceSelector:meta.k8s.io/v1.LabelSelector 2objectSelector:meta.k8s.io/v1.LabelSelector 3resourceRules[admissionregistration.k8s.io/v1.NamedRuleWithOperations 4excludeResourceRules[admissionregistration.k8s.io/v1.NamedRuleWithOperations 7matchPolicy:s!
admissionregistration.k8s.io/v1.MutatingAdmissionPolicy 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1.MutatingAdmissionPolicySpec
admissionregistration.k8s.io/v1.MutatingAdmissionPolicyBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1.MutatingAdmissionPolicyBindingSpec
admissionregistration.k8s.io/v1.MutatingAdmissionPolicyBindingSpec 1policyName:s 2paramRef:admissionregistration.k8s.io/v1.ParamRef 3matchResources:admissionregistration.k8s.io/v1.MatchResources
admissionregistration.k8s.io/v1.MutatingAdmissionPolicySpec 1paramKind:admissionregistration.k8s.io/v1.ParamKind 2matchConstraints:admissionregistration.k8s.io/v1.MatchResources 3variables[admissionregistration.k8s.io/v1.Variable 4mutations[admissionregistration.k8s.io/v1.Mutation 5failurePolicy:s! 6matchConditions[admissionregistration.k8s.io/v1.MatchCondition 7reinvocationPolicy:s
admissionregistration.k8s.io/v1.MutatingWebhook 1name:s 2clientConfig:admissionregistration.k8s.io/v1.WebhookClientConfig 3rules[admissionregistration.k8s.io/v1.RuleWithOperations 4failurePolicy:s! 5namespaceSelector:meta.k8s.io/v1.LabelSelector 6sideEffects:s! 7timeoutSeconds:i! 8admissionReviewVersions[s 9matchPolicy:s! 10reinvocationPolicy:s! 11objectSelector:meta.k8s.io/v1.LabelSelector 12matchConditions[admissionregistration.k8s.io/v1.MatchCondition
admissionregistration.k8s.io/v1.MutatingWebhookConfiguration 1metadata:meta.k8s.io/v1.ObjectMeta 2webhooks[admissionregistration.k8s.io/v1.MutatingWebhook
admissionregistration.k8s.io/v1.Mutation 2patchType:s 3applyConfiguration:admissionregistration.k8s.io/v1.ApplyConfiguration 4jsonPatch:admissionregistration.k8s.io/v1.JSONPatch
admissionregistration.k8s.io/v1.NamedRuleWithOperations 1resourceNames[s 2:admissionregistration.k8s.io/v1.RuleWithOperations
admissionregistration.k8s.io/v1.ParamKind 1apiVersion:s 2kind:s
admissionregistration.k8s.io/v1.ParamRef 1name:s 2namespace:s 3selector:meta.k8s.io/v1.LabelSelector 4parameterNotFoundAction:s!
admissionregistration.k8s.io/v1.Rule 1apiGroups[s 2apiVersions[s 3resources[s 4scope:s!
admissionregistration.k8s.io/v1.RuleWithOperations 1operations[s 2:admissionregistration.k8s.io/v1.Rule
admissionregistration.k8s.io/v1.ServiceReference 1namespace:s 2name:s 3path:s! 4port:i!
admissionregistration.k8s.io/v1.ValidatingAdmissionPolicy 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1.ValidatingAdmissionPolicySpec 3status:-
admissionregistration.k8s.io/v1.ValidatingAdmissionPolicyBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1.ValidatingAdmissionPolicyBindingSpec
admissionregistration.k8s.io/v1.ValidatingAdmissionPolicyBindingSpec 1policyName:s 2paramRef:admissionregistration.k8s.io/v1.ParamRef 3matchResources:admissionregistration.k8s.io/v1.MatchResources 4validationActions[s
admissionregistration.k8s.io/v1.ValidatingAdmissionPolicySpec 1paramKind:admissionregistration.k8s.io/v1.ParamKind 2matchConstraints:admissionregistration.k8s.io/v1.MatchResources 3validations[admissionregistration.k8s.io/v1.Validation 4failurePolicy:s! 5auditAnnotations[admissionregistration.k8s.io/v1.AuditAnnotation 6matchConditions[admissionregistration.k8s.io/v1.MatchCondition 7variables[admissionregistration.k8s.io/v1.Variable
admissionregistration.k8s.io/v1.ValidatingWebhook 1name:s 2clientConfig:admissionregistration.k8s.io/v1.WebhookClientConfig 3rules[admissionregistration.k8s.io/v1.RuleWithOperations 4failurePolicy:s! 5namespaceSelector:meta.k8s.io/v1.LabelSelector 6sideEffects:s! 7timeoutSeconds:i! 8admissionReviewVersions[s 9matchPolicy:s! 10objectSelector:meta.k8s.io/v1.LabelSelector 11matchConditions[admissionregistration.k8s.io/v1.MatchCondition
admissionregistration.k8s.io/v1.ValidatingWebhookConfiguration 1metadata:meta.k8s.io/v1.ObjectMeta 2webhooks[admissionregistration.k8s.io/v1.ValidatingWebhook
admissionregistration.k8s.io/v1.Validation 1expression:s 2message:s 3reason:s! 4messageExpression:s
admissionregistration.k8s.io/v1.Variable 1name:s 2expression:s
admissionregistration.k8s.io/v1.WebhookClientConfig 1service:admissionregistration.k8s.io/v1.ServiceReference 2caBundle:b 3url:s!
admissionregistration.k8s.io/v1alpha1.ApplyConfiguration 1expression:s
admissionregistration.k8s.io/v1alpha1.AuditAnnotation 1key:s 2valueExpression:s
admissionregistration.k8s.io/v1alpha1.JSONPatch 1expression:s
admissionregistration.k8s.io/v1alpha1.MatchCondition 1name:s! 2expression:s!
admissionregistration.k8s.io/v1alpha1.MatchResources 1namespaceSelector:meta.k8s.io/v1.LabelSelector 2objectSelector:meta.k8s.io/v1.LabelSelector 3resourceRules[admissionregistration.k8s.io/v1alpha1.NamedRuleWithOperations 4excludeResourceRules[admissionregistration.k8s.io/v1alpha1.NamedRuleWithOperations 7matchPolicy:s!
admissionregistration.k8s.io/v1alpha1.MutatingAdmissionPolicy 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1alpha1.MutatingAdmissionPolicySpec
admissionregistration.k8s.io/v1alpha1.MutatingAdmissionPolicyBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1alpha1.MutatingAdmissionPolicyBindingSpec
admissionregistration.k8s.io/v1alpha1.MutatingAdmissionPolicyBindingSpec 1policyName:s 2paramRef:admissionregistration.k8s.io/v1alpha1.ParamRef 3matchResources:admissionregistration.k8s.io/v1alpha1.MatchResources
admissionregistration.k8s.io/v1alpha1.MutatingAdmissionPolicySpec 1paramKind:admissionregistration.k8s.io/v1alpha1.ParamKind 2matchConstraints:admissionregistration.k8s.io/v1alpha1.MatchResources 3variables[admissionregistration.k8s.io/v1alpha1.Variable 4mutations[admissionregistration.k8s.io/v1alpha1.Mutation 5failurePolicy:s! 6matchConditions[admissionregistration.k8s.io/v1alpha1.MatchCondition 7reinvocationPolicy:s
admissionregistration.k8s.io/v1alpha1.Mutation 2patchType:s 3applyConfiguration:admissionregistration.k8s.io/v1alpha1.ApplyConfiguration 4jsonPatch:admissionregistration.k8s.io/v1alpha1.JSONPatch
admissionregistration.k8s.io/v1alpha1.NamedRuleWithOperations 1resourceNames[s 2:admissionregistration.k8s.io/v1.RuleWithOperations
admissionregistration.k8s.io/v1alpha1.ParamKind 1apiVersion:s 2kind:s
admissionregistration.k8s.io/v1alpha1.ParamRef 1name:s 2namespace:s 3selector:meta.k8s.io/v1.LabelSelector 4parameterNotFoundAction:s!
admissionregistration.k8s.io/v1alpha1.ValidatingAdmissionPolicy 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1alpha1.ValidatingAdmissionPolicySpec 3status:-
admissionregistration.k8s.io/v1alpha1.ValidatingAdmissionPolicyBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1alpha1.ValidatingAdmissionPolicyBindingSpec
admissionregistration.k8s.io/v1alpha1.ValidatingAdmissionPolicyBindingSpec 1policyName:s 2paramRef:admissionregistration.k8s.io/v1alpha1.ParamRef 3matchResources:admissionregistration.k8s.io/v1alpha1.MatchResources 4validationActions[s
admissionregistration.k8s.io/v1alpha1.ValidatingAdmissionPolicySpec 1paramKind:admissionregistration.k8s.io/v1alpha1.ParamKind 2matchConstraints:admissionregistration.k8s.io/v1alpha1.MatchResources 3validations[admissionregistration.k8s.io/v1alpha1.Validation 4failurePolicy:s! 5auditAnnotations[admissionregistration.k8s.io/v1alpha1.AuditAnnotation 6matchConditions[admissionregistration.k8s.io/v1alpha1.MatchCondition 7variables[admissionregistration.k8s.io/v1alpha1.Variable
admissionregistration.k8s.io/v1alpha1.Validation 1expression:s 2message:s 3reason:s! 4messageExpression:s
admissionregistration.k8s.io/v1alpha1.Variable 1name:s 2expression:s
admissionregistration.k8s.io/v1beta1.ApplyConfiguration 1expression:s
admissionregistration.k8s.io/v1beta1.AuditAnnotation 1key:s 2valueExpression:s
admissionregistration.k8s.io/v1beta1.JSONPatch 1expression:s
admissionregistration.k8s.io/v1beta1.MatchCondition 1name:s 2expression:s
admissionregistration.k8s.io/v1beta1.MatchResources 1namespaceSelector:meta.k8s.io/v1.LabelSelector 2objectSelector:meta.k8s.io/v1.LabelSelector 3resourceRules[admissionregistration.k8s.io/v1beta1.NamedRuleWithOperations 4excludeResourceRules[admissionregistration.k8s.io/v1beta1.NamedRuleWithOperations 7matchPolicy:s!
admissionregistration.k8s.io/v1beta1.MutatingAdmissionPolicy 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1beta1.MutatingAdmissionPolicySpec
admissionregistration.k8s.io/v1beta1.MutatingAdmissionPolicyBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1beta1.MutatingAdmissionPolicyBindingSpec
admissionregistration.k8s.io/v1beta1.MutatingAdmissionPolicyBindingSpec 1policyName:s 2paramRef:admissionregistration.k8s.io/v1beta1.ParamRef 3matchResources:admissionregistration.k8s.io/v1beta1.MatchResources
admissionregistration.k8s.io/v1beta1.MutatingAdmissionPolicySpec 1paramKind:admissionregistration.k8s.io/v1beta1.ParamKind 2matchConstraints:admissionregistration.k8s.io/v1beta1.MatchResources 3variables[admissionregistration.k8s.io/v1beta1.Variable 4mutations[admissionregistration.k8s.io/v1beta1.Mutation 5failurePolicy:s! 6matchConditions[admissionregistration.k8s.io/v1beta1.MatchCondition 7reinvocationPolicy:s
admissionregistration.k8s.io/v1beta1.MutatingWebhook 1name:s 2clientConfig:admissionregistration.k8s.io/v1beta1.WebhookClientConfig 3rules[admissionregistration.k8s.io/v1.RuleWithOperations 4failurePolicy:s! 5namespaceSelector:meta.k8s.io/v1.LabelSelector 6sideEffects:s! 7timeoutSeconds:i! 8admissionReviewVersions[s 9matchPolicy:s! 10reinvocationPolicy:s! 11objectSelector:meta.k8s.io/v1.LabelSelector 12matchConditions[admissionregistration.k8s.io/v1beta1.MatchCondition
admissionregistration.k8s.io/v1beta1.MutatingWebhookConfiguration 1metadata:meta.k8s.io/v1.ObjectMeta 2webhooks[admissionregistration.k8s.io/v1beta1.MutatingWebhook
admissionregistration.k8s.io/v1beta1.Mutation 2patchType:s 3applyConfiguration:admissionregistration.k8s.io/v1beta1.ApplyConfiguration 4jsonPatch:admissionregistration.k8s.io/v1beta1.JSONPatch
admissionregistration.k8s.io/v1beta1.NamedRuleWithOperations 1resourceNames[s 2:admissionregistration.k8s.io/v1.RuleWithOperations
admissionregistration.k8s.io/v1beta1.ParamKind 1apiVersion:s 2kind:s
admissionregistration.k8s.io/v1beta1.ParamRef 1name:s 2namespace:s 3selector:meta.k8s.io/v1.LabelSelector 4parameterNotFoundAction:s!
admissionregistration.k8s.io/v1beta1.Rule 1apiGroups[s 2apiVersions[s 3resources[s 4scope:s!
admissionregistration.k8s.io/v1beta1.RuleWithOperations 1operations[s 2:admissionregistration.k8s.io/v1beta1.Rule
admissionregistration.k8s.io/v1beta1.ServiceReference 1namespace:s 2name:s 3path:s! 4port:i!
admissionregistration.k8s.io/v1beta1.ValidatingAdmissionPolicy 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1beta1.ValidatingAdmissionPolicySpec 3status:-
admissionregistration.k8s.io/v1beta1.ValidatingAdmissionPolicyBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:admissionregistration.k8s.io/v1beta1.ValidatingAdmissionPolicyBindingSpec
admissionregistration.k8s.io/v1beta1.ValidatingAdmissionPolicyBindingSpec 1policyName:s 2paramRef:admissionregistration.k8s.io/v1beta1.ParamRef 3matchResources:admissionregistration.k8s.io/v1beta1.MatchResources 4validationActions[s
admissionregistration.k8s.io/v1beta1.ValidatingAdmissionPolicySpec 1paramKind:admissionregistration.k8s.io/v1beta1.ParamKind 2matchConstraints:admissionregistration.k8s.io/v1beta1.MatchResources 3validations[admissionregistration.k8s.io/v1beta1.Validation 4failurePolicy:s! 5auditAnnotations[admissionregistration.k8s.io/v1beta1.AuditAnnotation 6matchConditions[admissionregistration.k8s.io/v1beta1.MatchCondition 7variables[admissionregistration.k8s.io/v1beta1.Variable
admissionregistration.k8s.io/v1beta1.ValidatingWebhook 1name:s 2clientConfig:admissionregistration.k8s.io/v1beta1.WebhookClientConfig 3rules[admissionregistration.k8s.io/v1.RuleWithOperations 4failurePolicy:s! 5namespaceSelector:meta.k8s.io/v1.LabelSelector 6sideEffects:s! 7timeoutSeconds:i! 8admissionReviewVersions[s 9matchPolicy:s! 10objectSelector:meta.k8s.io/v1.LabelSelector 11matchConditions[admissionregistration.k8s.io/v1beta1.MatchCondition
admissionregistration.k8s.io/v1beta1.ValidatingWebhookConfiguration 1metadata:meta.k8s.io/v1.ObjectMeta 2webhooks[admissionregistration.k8s.io/v1beta1.ValidatingWebhook
admissionregistration.k8s.io/v1beta1.Validation 1expression:s 2message:s 3reason:s! 4messageExpression:s
admissionregistration.k8s.io/v1beta1.Variable 1name:s 2expression:s
admissionregistration.k8s.io/v1beta1.WebhookClientConfig 1service:admissionregistration.k8s.io/v1beta1.ServiceReference 2caBundle:b 3url:s!
apidiscovery.k8s.io/v2.APIGroupDiscovery 1metadata:meta.k8s.io/v1.ObjectMeta 2versions[apidiscovery.k8s.io/v2.APIVersionDiscovery
apidiscovery.k8s.io/v2.APIResourceDiscovery 1resource:s 2responseKind:meta.k8s.io/v1.GroupVersionKind 3scope:s 4singularResource:s 5verbs[s 6shortNames[s 7categories[s 8subresources[apidiscovery.k8s.io/v2.APISubresourceDiscovery
apidiscovery.k8s.io/v2.APISubresourceDiscovery 1subresource:s 2responseKind:meta.k8s.io/v1.GroupVersionKind 3acceptedTypes[meta.k8s.io/v1.GroupVersionKind 4verbs[s
apidiscovery.k8s.io/v2.APIVersionDiscovery 1version:s 2resources[apidiscovery.k8s.io/v2.APIResourceDiscovery 3freshness:s
apidiscovery.k8s.io/v2beta1.APIGroupDiscovery 1metadata:meta.k8s.io/v1.ObjectMeta 2versions[apidiscovery.k8s.io/v2beta1.APIVersionDiscovery
apidiscovery.k8s.io/v2beta1.APIResourceDiscovery 1resource:s 2responseKind:meta.k8s.io/v1.GroupVersionKind 3scope:s 4singularResource:s 5verbs[s 6shortNames[s 7categories[s 8subresources[apidiscovery.k8s.io/v2beta1.APISubresourceDiscovery
apidiscovery.k8s.io/v2beta1.APISubresourceDiscovery 1subresource:s 2responseKind:meta.k8s.io/v1.GroupVersionKind 3acceptedTypes[meta.k8s.io/v1.GroupVersionKind 4verbs[s
apidiscovery.k8s.io/v2beta1.APIVersionDiscovery 1version:s 2resources[apidiscovery.k8s.io/v2beta1.APIResourceDiscovery 3freshness:s
apps/v1.ControllerRevision 1metadata:meta.k8s.io/v1.ObjectMeta 2data:R 3revision:i
apps/v1.DaemonSet 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1.DaemonSetSpec 3status:-
apps/v1.DaemonSetSpec 1selector:meta.k8s.io/v1.LabelSelector 2template:v1.PodTemplateSpec 3updateStrategy:apps/v1.DaemonSetUpdateStrategy 4minReadySeconds:i 6revisionHistoryLimit:i!
apps/v1.DaemonSetUpdateStrategy 1type:s 2rollingUpdate:apps/v1.RollingUpdateDaemonSet
apps/v1.Deployment 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1.DeploymentSpec 3status:-
apps/v1.DeploymentSchedulingConfiguration 1schedulingPolicy:scheduling.k8s.io/v1.WorkloadPodGroupSchedulingPolicy 2schedulingConstraints:scheduling.k8s.io/v1.WorkloadPodGroupSchedulingConstraints 3disruptionMode:scheduling.k8s.io/v1.WorkloadPodGroupDisruptionMode 4resourceClaims[scheduling.k8s.io/v1.WorkloadPodGroupResourceClaim
apps/v1.DeploymentSpec 1replicas:i! 2selector:meta.k8s.io/v1.LabelSelector 3template:v1.PodTemplateSpec 4strategy:apps/v1.DeploymentStrategy 5minReadySeconds:i 6revisionHistoryLimit:i! 7paused:o 9progressDeadlineSeconds:i! 10scheduling:apps/v1.DeploymentSchedulingConfiguration
apps/v1.DeploymentStrategy 1type:s 2rollingUpdate:apps/v1.RollingUpdateDeployment
apps/v1.ReplicaSet 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1.ReplicaSetSpec 3status:-
apps/v1.ReplicaSetSpec 1replicas:i! 2selector:meta.k8s.io/v1.LabelSelector 3template:v1.PodTemplateSpec 4minReadySeconds:i
apps/v1.RollingUpdateDaemonSet 1maxUnavailable:N! 2maxSurge:N!
apps/v1.RollingUpdateDeployment 1maxUnavailable:N! 2maxSurge:N!
apps/v1.RollingUpdateStatefulSetStrategy 1partition:i! 2maxUnavailable:N!
apps/v1.StatefulSet 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1.StatefulSetSpec 3status:-
apps/v1.StatefulSetOrdinals 1start:i
apps/v1.StatefulSetPersistentVolumeClaimRetentionPolicy 1whenDeleted:s 2whenScaled:s
apps/v1.StatefulSetSpec 1replicas:i! 2selector:meta.k8s.io/v1.LabelSelector 3template:v1.PodTemplateSpec 4volumeClaimTemplates[v1.PersistentVolumeClaim 5serviceName:s 6podManagementPolicy:s 7updateStrategy:apps/v1.StatefulSetUpdateStrategy 8revisionHistoryLimit:i! 9minReadySeconds:i 10persistentVolumeClaimRetentionPolicy:apps/v1.StatefulSetPersistentVolumeClaimRetentionPolicy 11ordinals:apps/v1.StatefulSetOrdinals
apps/v1.StatefulSetUpdateStrategy 1type:s 2rollingUpdate:apps/v1.RollingUpdateStatefulSetStrategy
apps/v1beta1.ControllerRevision 1metadata:meta.k8s.io/v1.ObjectMeta 2data:R 3revision:i
apps/v1beta1.Deployment 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1beta1.DeploymentSpec 3status:-
apps/v1beta1.DeploymentSchedulingConfiguration 1schedulingPolicy:scheduling.k8s.io/v1.WorkloadPodGroupSchedulingPolicy 2schedulingConstraints:scheduling.k8s.io/v1.WorkloadPodGroupSchedulingConstraints 3disruptionMode:scheduling.k8s.io/v1.WorkloadPodGroupDisruptionMode 4resourceClaims[scheduling.k8s.io/v1.WorkloadPodGroupResourceClaim
apps/v1beta1.DeploymentSpec 1replicas:i! 2selector:meta.k8s.io/v1.LabelSelector 3template:v1.PodTemplateSpec 4strategy:apps/v1beta1.DeploymentStrategy 5minReadySeconds:i 6revisionHistoryLimit:i! 7paused:o 8rollbackTo:apps/v1beta1.RollbackConfig 9progressDeadlineSeconds:i! 10scheduling:apps/v1beta1.DeploymentSchedulingConfiguration
apps/v1beta1.DeploymentStrategy 1type:s 2rollingUpdate:apps/v1beta1.RollingUpdateDeployment
apps/v1beta1.RollbackConfig 1revision:i
apps/v1beta1.RollingUpdateDeployment 1maxUnavailable:N! 2maxSurge:N!
apps/v1beta1.RollingUpdateStatefulSetStrategy 1partition:i! 2maxUnavailable:N!
apps/v1beta1.Scale 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1beta1.ScaleSpec 3status:-
apps/v1beta1.ScaleSpec 1replicas:i
apps/v1beta1.StatefulSet 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1beta1.StatefulSetSpec 3status:-
apps/v1beta1.StatefulSetOrdinals 1start:i
apps/v1beta1.StatefulSetPersistentVolumeClaimRetentionPolicy 1whenDeleted:s 2whenScaled:s
apps/v1beta1.StatefulSetSpec 1replicas:i! 2selector:meta.k8s.io/v1.LabelSelector 3template:v1.PodTemplateSpec 4volumeClaimTemplates[v1.PersistentVolumeClaim 5serviceName:s 6podManagementPolicy:s 7updateStrategy:apps/v1beta1.StatefulSetUpdateStrategy 8revisionHistoryLimit:i! 9minReadySeconds:i 10persistentVolumeClaimRetentionPolicy:apps/v1beta1.StatefulSetPersistentVolumeClaimRetentionPolicy 11ordinals:apps/v1beta1.StatefulSetOrdinals
apps/v1beta1.StatefulSetUpdateStrategy 1type:s 2rollingUpdate:apps/v1beta1.RollingUpdateStatefulSetStrategy
apps/v1beta2.ControllerRevision 1metadata:meta.k8s.io/v1.ObjectMeta 2data:R 3revision:i
apps/v1beta2.DaemonSet 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1beta2.DaemonSetSpec 3status:-
apps/v1beta2.DaemonSetSpec 1selector:meta.k8s.io/v1.LabelSelector 2template:v1.PodTemplateSpec 3updateStrategy:apps/v1beta2.DaemonSetUpdateStrategy 4minReadySeconds:i 6revisionHistoryLimit:i!
apps/v1beta2.DaemonSetUpdateStrategy 1type:s 2rollingUpdate:apps/v1beta2.RollingUpdateDaemonSet
apps/v1beta2.Deployment 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1beta2.DeploymentSpec 3status:-
apps/v1beta2.DeploymentSchedulingConfiguration 1schedulingPolicy:scheduling.k8s.io/v1.WorkloadPodGroupSchedulingPolicy 2schedulingConstraints:scheduling.k8s.io/v1.WorkloadPodGroupSchedulingConstraints 3disruptionMode:scheduling.k8s.io/v1.WorkloadPodGroupDisruptionMode 4resourceClaims[scheduling.k8s.io/v1.WorkloadPodGroupResourceClaim
apps/v1beta2.DeploymentSpec 1replicas:i! 2selector:meta.k8s.io/v1.LabelSelector 3template:v1.PodTemplateSpec 4strategy:apps/v1beta2.DeploymentStrategy 5minReadySeconds:i 6revisionHistoryLimit:i! 7paused:o 9progressDeadlineSeconds:i! 10scheduling:apps/v1beta2.DeploymentSchedulingConfiguration
apps/v1beta2.DeploymentStrategy 1type:s 2rollingUpdate:apps/v1beta2.RollingUpdateDeployment
apps/v1beta2.ReplicaSet 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1beta2.ReplicaSetSpec 3status:-
apps/v1beta2.ReplicaSetSpec 1replicas:i! 2selector:meta.k8s.io/v1.LabelSelector 3template:v1.PodTemplateSpec 4minReadySeconds:i
apps/v1beta2.RollingUpdateDaemonSet 1maxUnavailable:N! 2maxSurge:N!
apps/v1beta2.RollingUpdateDeployment 1maxUnavailable:N! 2maxSurge:N!
apps/v1beta2.RollingUpdateStatefulSetStrategy 1partition:i! 2maxUnavailable:N!
apps/v1beta2.Scale 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1beta2.ScaleSpec 3status:-
apps/v1beta2.ScaleSpec 1replicas:i
apps/v1beta2.StatefulSet 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:apps/v1beta2.StatefulSetSpec 3status:-
apps/v1beta2.StatefulSetOrdinals 1start:i
apps/v1beta2.StatefulSetPersistentVolumeClaimRetentionPolicy 1whenDeleted:s 2whenScaled:s
apps/v1beta2.StatefulSetSpec 1replicas:i! 2selector:meta.k8s.io/v1.LabelSelector 3template:v1.PodTemplateSpec 4volumeClaimTemplates[v1.PersistentVolumeClaim 5serviceName:s 6podManagementPolicy:s 7updateStrategy:apps/v1beta2.StatefulSetUpdateStrategy 8revisionHistoryLimit:i! 9minReadySeconds:i 10persistentVolumeClaimRetentionPolicy:apps/v1beta2.StatefulSetPersistentVolumeClaimRetentionPolicy 11ordinals:apps/v1beta2.StatefulSetOrdinals
apps/v1beta2.StatefulSetUpdateStrategy 1type:s 2rollingUpdate:apps/v1beta2.RollingUpdateStatefulSetStrategy
authentication.k8s.io/v1.AttestationValue 1[s
authentication.k8s.io/v1.BoundObjectReference 1kind:s 2apiVersion:s 3name:s 4uid:s
authentication.k8s.io/v1.TokenRequest 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:authentication.k8s.io/v1.TokenRequestSpec 3status:-
authentication.k8s.io/v1.TokenRequestSpec 1audiences[s 3boundObjectRef:authentication.k8s.io/v1.BoundObjectReference 4expirationSeconds:i! 5attestations{authentication.k8s.io/v1.AttestationValue
autoscaling/v1.CrossVersionObjectReference 1kind:s 2name:s 3apiVersion:s
autoscaling/v1.HorizontalPodAutoscaler 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:autoscaling/v1.HorizontalPodAutoscalerSpec 3status:-
autoscaling/v1.HorizontalPodAutoscalerSpec 1scaleTargetRef:autoscaling/v1.CrossVersionObjectReference 2minReplicas:i! 3maxReplicas:i 4targetCPUUtilizationPercentage:i!
autoscaling/v1.Scale 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:autoscaling/v1.ScaleSpec 3status:-
autoscaling/v1.ScaleSpec 1replicas:i
autoscaling/v2.ContainerResourceMetricSource 1name:s 2target:autoscaling/v2.MetricTarget 3container:s
autoscaling/v2.CrossVersionObjectReference 1kind:s 2name:s 3apiVersion:s
autoscaling/v2.ExternalMetricSource 1metric:autoscaling/v2.MetricIdentifier 2target:autoscaling/v2.MetricTarget
autoscaling/v2.HPAScalingPolicy 1type:s 2value:i 3periodSeconds:i
autoscaling/v2.HPAScalingRules 1selectPolicy:s! 2policies[autoscaling/v2.HPAScalingPolicy 3stabilizationWindowSeconds:i! 4tolerance:Q!
autoscaling/v2.HorizontalPodAutoscaler 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:autoscaling/v2.HorizontalPodAutoscalerSpec 3status:-
autoscaling/v2.HorizontalPodAutoscalerBehavior 1scaleUp:autoscaling/v2.HPAScalingRules 2scaleDown:autoscaling/v2.HPAScalingRules
autoscaling/v2.HorizontalPodAutoscalerSpec 1scaleTargetRef:autoscaling/v2.CrossVersionObjectReference 2minReplicas:i! 3maxReplicas:i 4metrics[autoscaling/v2.MetricSpec 5behavior:autoscaling/v2.HorizontalPodAutoscalerBehavior
autoscaling/v2.MetricIdentifier 1name:s 2selector:meta.k8s.io/v1.LabelSelector
autoscaling/v2.MetricSpec 1type:s 2object:autoscaling/v2.ObjectMetricSource 3pods:autoscaling/v2.PodsMetricSource 4resource:autoscaling/v2.ResourceMetricSource 5external:autoscaling/v2.ExternalMetricSource 7containerResource:autoscaling/v2.ContainerResourceMetricSource
autoscaling/v2.MetricTarget 1type:s 2value:Q! 3averageValue:Q! 4averageUtilization:i!
autoscaling/v2.ObjectMetricSource 1describedObject:autoscaling/v2.CrossVersionObjectReference 2target:autoscaling/v2.MetricTarget 3metric:autoscaling/v2.MetricIdentifier
autoscaling/v2.PodsMetricSource 1metric:autoscaling/v2.MetricIdentifier 2target:autoscaling/v2.MetricTarget
autoscaling/v2.ResourceMetricSource 1name:s 2target:autoscaling/v2.MetricTarget
autoscaling/v2beta1.ContainerResourceMetricSource 1name:s 2targetAverageUtilization:i! 3targetAverageValue:Q! 4container:s
autoscaling/v2beta1.CrossVersionObjectReference 1kind:s 2name:s 3apiVersion:s
autoscaling/v2beta1.ExternalMetricSource 1metricName:s 2metricSelector:meta.k8s.io/v1.LabelSelector 3targetValue:Q! 4targetAverageValue:Q!
autoscaling/v2beta1.HorizontalPodAutoscaler 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:autoscaling/v2beta1.HorizontalPodAutoscalerSpec 3status:-
autoscaling/v2beta1.HorizontalPodAutoscalerSpec 1scaleTargetRef:autoscaling/v2beta1.CrossVersionObjectReference 2minReplicas:i! 3maxReplicas:i 4metrics[autoscaling/v2beta1.MetricSpec
autoscaling/v2beta1.MetricSpec 1type:s 2object:autoscaling/v2beta1.ObjectMetricSource 3pods:autoscaling/v2beta1.PodsMetricSource 4resource:autoscaling/v2beta1.ResourceMetricSource 5external:autoscaling/v2beta1.ExternalMetricSource 7containerResource:autoscaling/v2beta1.ContainerResourceMetricSource
autoscaling/v2beta1.ObjectMetricSource 1target:autoscaling/v2beta1.CrossVersionObjectReference 2metricName:s 3targetValue:Q 4selector:meta.k8s.io/v1.LabelSelector 5averageValue:Q!
autoscaling/v2beta1.PodsMetricSource 1metricName:s 2targetAverageValue:Q 3selector:meta.k8s.io/v1.LabelSelector
autoscaling/v2beta1.ResourceMetricSource 1name:s 2targetAverageUtilization:i! 3targetAverageValue:Q!
autoscaling/v2beta2.ContainerResourceMetricSource 1name:s 2target:autoscaling/v2beta2.MetricTarget 3container:s
autoscaling/v2beta2.CrossVersionObjectReference 1kind:s 2name:s 3apiVersion:s
autoscaling/v2beta2.ExternalMetricSource 1metric:autoscaling/v2beta2.MetricIdentifier 2target:autoscaling/v2beta2.MetricTarget
autoscaling/v2beta2.HPAScalingPolicy 1type:s 2value:i 3periodSeconds:i
autoscaling/v2beta2.HPAScalingRules 1selectPolicy:s! 2policies[autoscaling/v2beta2.HPAScalingPolicy 3stabilizationWindowSeconds:i!
autoscaling/v2beta2.HorizontalPodAutoscaler 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:autoscaling/v2beta2.HorizontalPodAutoscalerSpec 3status:-
autoscaling/v2beta2.HorizontalPodAutoscalerBehavior 1scaleUp:autoscaling/v2beta2.HPAScalingRules 2scaleDown:autoscaling/v2beta2.HPAScalingRules
autoscaling/v2beta2.HorizontalPodAutoscalerSpec 1scaleTargetRef:autoscaling/v2beta2.CrossVersionObjectReference 2minReplicas:i! 3maxReplicas:i 4metrics[autoscaling/v2beta2.MetricSpec 5behavior:autoscaling/v2beta2.HorizontalPodAutoscalerBehavior
autoscaling/v2beta2.MetricIdentifier 1name:s 2selector:meta.k8s.io/v1.LabelSelector
autoscaling/v2beta2.MetricSpec 1type:s 2object:autoscaling/v2beta2.ObjectMetricSource 3pods:autoscaling/v2beta2.PodsMetricSource 4resource:autoscaling/v2beta2.ResourceMetricSource 5external:autoscaling/v2beta2.ExternalMetricSource 7containerResource:autoscaling/v2beta2.ContainerResourceMetricSource
autoscaling/v2beta2.MetricTarget 1type:s 2value:Q! 3averageValue:Q! 4averageUtilization:i!
autoscaling/v2beta2.ObjectMetricSource 1describedObject:autoscaling/v2beta2.CrossVersionObjectReference 2target:autoscaling/v2beta2.MetricTarget 3metric:autoscaling/v2beta2.MetricIdentifier
autoscaling/v2beta2.PodsMetricSource 1metric:autoscaling/v2beta2.MetricIdentifier 2target:autoscaling/v2beta2.MetricTarget
autoscaling/v2beta2.ResourceMetricSource 1name:s 2target:autoscaling/v2beta2.MetricTarget
batch/v1.CronJob 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:batch/v1.CronJobSpec 3status:-
batch/v1.CronJobSpec 1schedule:s 2startingDeadlineSeconds:i! 3concurrencyPolicy:s 4suspend:o! 5jobTemplate:batch/v1.JobTemplateSpec 6successfulJobsHistoryLimit:i! 7failedJobsHistoryLimit:i! 8timeZone:s!
batch/v1.Job 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:batch/v1.JobSpec 3status:-
batch/v1.JobSchedulingConfiguration 1schedulingPolicy:scheduling.k8s.io/v1.WorkloadPodGroupSchedulingPolicy 2schedulingConstraints:scheduling.k8s.io/v1.WorkloadPodGroupSchedulingConstraints 3disruptionMode:scheduling.k8s.io/v1.WorkloadPodGroupDisruptionMode 4resourceClaims[scheduling.k8s.io/v1.WorkloadPodGroupResourceClaim
batch/v1.JobSpec 1parallelism:i! 2completions:i! 3activeDeadlineSeconds:i! 4selector:meta.k8s.io/v1.LabelSelector 5manualSelector:o! 6template:v1.PodTemplateSpec 7backoffLimit:i! 8ttlSecondsAfterFinished:i! 9completionMode:s! 10suspend:o! 11podFailurePolicy:batch/v1.PodFailurePolicy 12backoffLimitPerIndex:i! 13maxFailedIndexes:i! 14podReplacementPolicy:s! 15managedBy:s! 16successPolicy:batch/v1.SuccessPolicy 17scheduling:batch/v1.JobSchedulingConfiguration
batch/v1.JobTemplateSpec 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:batch/v1.JobSpec
batch/v1.PodFailurePolicy 1rules[batch/v1.PodFailurePolicyRule
batch/v1.PodFailurePolicyOnExitCodesRequirement 1containerName:s! 2operator:s 3values[i
batch/v1.PodFailurePolicyOnPodConditionsPattern 1type:s 2status:s
batch/v1.PodFailurePolicyRule 1action:s 2onExitCodes:batch/v1.PodFailurePolicyOnExitCodesRequirement 3onPodConditions[batch/v1.PodFailurePolicyOnPodConditionsPattern 4name:s!
batch/v1.SuccessPolicy 1rules[batch/v1.SuccessPolicyRule
batch/v1.SuccessPolicyRule 1succeededIndexes:s! 2succeededCount:i!
batch/v1beta1.CronJob 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:batch/v1beta1.CronJobSpec 3status:-
batch/v1beta1.CronJobSpec 1schedule:s 2startingDeadlineSeconds:i! 3concurrencyPolicy:s 4suspend:o! 5jobTemplate:batch/v1beta1.JobTemplateSpec 6successfulJobsHistoryLimit:i! 7failedJobsHistoryLimit:i! 8timeZone:s!
batch/v1beta1.JobTemplate 1metadata:meta.k8s.io/v1.ObjectMeta 2template:batch/v1beta1.JobTemplateSpec
batch/v1beta1.JobTemplateSpec 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:batch/v1.JobSpec
batch/v2alpha1.CronJob 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:batch/v2alpha1.CronJobSpec 3status:-
batch/v2alpha1.CronJobSpec 1schedule:s 2startingDeadlineSeconds:i! 3concurrencyPolicy:s 4suspend:o! 5jobTemplate:batch/v2alpha1.JobTemplateSpec 6successfulJobsHistoryLimit:i! 7failedJobsHistoryLimit:i!
batch/v2alpha1.JobTemplate 1metadata:meta.k8s.io/v1.ObjectMeta 2template:batch/v2alpha1.JobTemplateSpec
batch/v2alpha1.JobTemplateSpec 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:batch/v1.JobSpec
certificates.k8s.io/v1.CertificateSigningRequest 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:certificates.k8s.io/v1.CertificateSigningRequestSpec 3status:-
certificates.k8s.io/v1.CertificateSigningRequestSpec 1request:b 2username:s 3uid:s 4groups[s 5usages[s 6extra{certificates.k8s.io/v1.ExtraValue 7signerName:s 8expirationSeconds:i!
certificates.k8s.io/v1.ClusterTrustBundle 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:certificates.k8s.io/v1.ClusterTrustBundleSpec
certificates.k8s.io/v1.ClusterTrustBundleSpec 1signerName:s 2trustBundle:s
certificates.k8s.io/v1.ExtraValue 1[s
certificates.k8s.io/v1.PodCertificateRequest 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:certificates.k8s.io/v1.PodCertificateRequestSpec 3status:-
certificates.k8s.io/v1.PodCertificateRequestSpec 1signerName:s 2podName:s 3podUID:s 4serviceAccountName:s 5serviceAccountUID:s 6nodeName:s 7nodeUID:s 8maxExpirationSeconds:i! 11unverifiedUserAnnotations{s 12stubPKCS10Request:b
certificates.k8s.io/v1alpha1.ClusterTrustBundle 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:certificates.k8s.io/v1alpha1.ClusterTrustBundleSpec
certificates.k8s.io/v1alpha1.ClusterTrustBundleSpec 1signerName:s 2trustBundle:s
certificates.k8s.io/v1beta1.CertificateSigningRequest 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:certificates.k8s.io/v1beta1.CertificateSigningRequestSpec 3status:-
certificates.k8s.io/v1beta1.CertificateSigningRequestSpec 1request:b 2username:s 3uid:s 4groups[s 5usages[s 6extra{certificates.k8s.io/v1beta1.ExtraValue 7signerName:s! 8expirationSeconds:i!
certificates.k8s.io/v1beta1.ClusterTrustBundle 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:certificates.k8s.io/v1beta1.ClusterTrustBundleSpec
certificates.k8s.io/v1beta1.ClusterTrustBundleSpec 1signerName:s 2trustBundle:s
certificates.k8s.io/v1beta1.ExtraValue 1[s
certificates.k8s.io/v1beta1.PodCertificateRequest 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:certificates.k8s.io/v1beta1.PodCertificateRequestSpec 3status:-
certificates.k8s.io/v1beta1.PodCertificateRequestSpec 1signerName:s 2podName:s 3podUID:s 4serviceAccountName:s 5serviceAccountUID:s 6nodeName:s 7nodeUID:s 8maxExpirationSeconds:i! 9pkixPublicKey:b 10proofOfPossession:b 11unverifiedUserAnnotations{s 12stubPKCS10Request:b
coordination.k8s.io/v1.Lease 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:coordination.k8s.io/v1.LeaseSpec
coordination.k8s.io/v1.LeaseSpec 1holderIdentity:s! 2leaseDurationSeconds:i! 3acquireTime:M! 4renewTime:M! 5leaseTransitions:i! 6strategy:s! 7preferredHolder:s!
coordination.k8s.io/v1alpha2.LeaseCandidate 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:coordination.k8s.io/v1alpha2.LeaseCandidateSpec
coordination.k8s.io/v1alpha2.LeaseCandidateSpec 1leaseName:s 2pingTime:M! 3renewTime:M! 4binaryVersion:s 5emulationVersion:s 6strategy:s
coordination.k8s.io/v1beta1.Lease 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:coordination.k8s.io/v1beta1.LeaseSpec
coordination.k8s.io/v1beta1.LeaseCandidate 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:coordination.k8s.io/v1beta1.LeaseCandidateSpec
coordination.k8s.io/v1beta1.LeaseCandidateSpec 1leaseName:s 2pingTime:M! 3renewTime:M! 4binaryVersion:s 5emulationVersion:s 6strategy:s
coordination.k8s.io/v1beta1.LeaseSpec 1holderIdentity:s! 2leaseDurationSeconds:i! 3acquireTime:M! 4renewTime:M! 5leaseTransitions:i! 6strategy:s! 7preferredHolder:s!
discovery.k8s.io/v1.Endpoint 1addresses[s 2conditions:discovery.k8s.io/v1.EndpointConditions 3hostname:s! 4targetRef:v1.ObjectReference 5deprecatedTopology{s 6nodeName:s! 7zone:s! 8hints:discovery.k8s.io/v1.EndpointHints
discovery.k8s.io/v1.EndpointConditions 1ready:o! 2serving:o! 3terminating:o!
discovery.k8s.io/v1.EndpointHints 1forZones[discovery.k8s.io/v1.ForZone 2forNodes[discovery.k8s.io/v1.ForNode
discovery.k8s.io/v1.EndpointPort 1name:s! 2protocol:s! 3port:i! 4appProtocol:s!
discovery.k8s.io/v1.EndpointSlice 1metadata:meta.k8s.io/v1.ObjectMeta 2endpoints[discovery.k8s.io/v1.Endpoint 3ports[discovery.k8s.io/v1.EndpointPort 4addressType:s
discovery.k8s.io/v1.ForNode 1name:s
discovery.k8s.io/v1.ForZone 1name:s
discovery.k8s.io/v1alpha1.Endpoint 1addresses[s 2conditions:discovery.k8s.io/v1alpha1.EndpointConditions 3hostname:s! 4targetRef:v1.ObjectReference 5topology{s 6nodeName:s!
discovery.k8s.io/v1alpha1.EndpointConditions 1ready:o! 2serving:o! 3terminating:o!
discovery.k8s.io/v1alpha1.EndpointPort 1name:s! 2protocol:s! 3port:i! 4appProtocol:s!
discovery.k8s.io/v1alpha1.EndpointSlice 1metadata:meta.k8s.io/v1.ObjectMeta 2endpoints[discovery.k8s.io/v1alpha1.Endpoint 3ports[discovery.k8s.io/v1alpha1.EndpointPort 4addressType:s
discovery.k8s.io/v1beta1.Endpoint 1addresses[s 2conditions:discovery.k8s.io/v1beta1.EndpointConditions 3hostname:s! 4targetRef:v1.ObjectReference 5topology{s 6nodeName:s! 7hints:discovery.k8s.io/v1beta1.EndpointHints
discovery.k8s.io/v1beta1.EndpointConditions 1ready:o! 2serving:o! 3terminating:o!
discovery.k8s.io/v1beta1.EndpointHints 1forZones[discovery.k8s.io/v1beta1.ForZone 2forNodes[discovery.k8s.io/v1beta1.ForNode
discovery.k8s.io/v1beta1.EndpointPort 1name:s! 2protocol:s! 3port:i! 4appProtocol:s!
discovery.k8s.io/v1beta1.EndpointSlice 1metadata:meta.k8s.io/v1.ObjectMeta 2endpoints[discovery.k8s.io/v1beta1.Endpoint 3ports[discovery.k8s.io/v1beta1.EndpointPort 4addressType:s
discovery.k8s.io/v1beta1.ForNode 1name:s
discovery.k8s.io/v1beta1.ForZone 1name:s
events.k8s.io/v1.Event 1metadata:meta.k8s.io/v1.ObjectMeta 2eventTime:M 3series:events.k8s.io/v1.EventSeries 4reportingController:s 5reportingInstance:s 6action:s 7reason:s 8regarding:v1.ObjectReference 9related:v1.ObjectReference 10note:s 11type:s 12deprecatedSource:v1.EventSource 13deprecatedFirstTimestamp:T 14deprecatedLastTimestamp:T 15deprecatedCount:i
events.k8s.io/v1.EventSeries 1count:i 2lastObservedTime:M
events.k8s.io/v1beta1.Event 1metadata:meta.k8s.io/v1.ObjectMeta 2eventTime:M 3series:events.k8s.io/v1beta1.EventSeries 4reportingController:s 5reportingInstance:s 6action:s 7reason:s 8regarding:v1.ObjectReference 9related:v1.ObjectReference 10note:s 11type:s 12deprecatedSource:v1.EventSource 13deprecatedFirstTimestamp:T 14deprecatedLastTimestamp:T 15deprecatedCount:i
events.k8s.io/v1beta1.EventSeries 1count:i 2lastObservedTime:M
extensions/v1beta1.AllowedCSIDriver 1name:s
extensions/v1beta1.AllowedFlexVolume 1driver:s
extensions/v1beta1.AllowedHostPath 1pathPrefix:s 2readOnly:o
extensions/v1beta1.DaemonSet 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:extensions/v1beta1.DaemonSetSpec 3status:-
extensions/v1beta1.DaemonSetSpec 1selector:meta.k8s.io/v1.LabelSelector 2template:v1.PodTemplateSpec 3updateStrategy:extensions/v1beta1.DaemonSetUpdateStrategy 4minReadySeconds:i 5templateGeneration:i 6revisionHistoryLimit:i!
extensions/v1beta1.DaemonSetUpdateStrategy 1type:s 2rollingUpdate:extensions/v1beta1.RollingUpdateDaemonSet
extensions/v1beta1.Deployment 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:extensions/v1beta1.DeploymentSpec 3status:-
extensions/v1beta1.DeploymentSchedulingConfiguration 1schedulingPolicy:scheduling.k8s.io/v1.WorkloadPodGroupSchedulingPolicy 2schedulingConstraints:scheduling.k8s.io/v1.WorkloadPodGroupSchedulingConstraints 3disruptionMode:scheduling.k8s.io/v1.WorkloadPodGroupDisruptionMode 4resourceClaims[scheduling.k8s.io/v1.WorkloadPodGroupResourceClaim
extensions/v1beta1.DeploymentSpec 1replicas:i! 2selector:meta.k8s.io/v1.LabelSelector 3template:v1.PodTemplateSpec 4strategy:extensions/v1beta1.DeploymentStrategy 5minReadySeconds:i 6revisionHistoryLimit:i! 7paused:o 8rollbackTo:extensions/v1beta1.RollbackConfig 9progressDeadlineSeconds:i! 10scheduling:extensions/v1beta1.DeploymentSchedulingConfiguration
extensions/v1beta1.DeploymentStrategy 1type:s 2rollingUpdate:extensions/v1beta1.RollingUpdateDeployment
extensions/v1beta1.FSGroupStrategyOptions 1rule:s 2ranges[extensions/v1beta1.IDRange
extensions/v1beta1.HTTPIngressPath 1path:s 2backend:extensions/v1beta1.IngressBackend 3pathType:s!
extensions/v1beta1.HTTPIngressRuleValue 1paths[extensions/v1beta1.HTTPIngressPath
extensions/v1beta1.HostPortRange 1min:i 2max:i
extensions/v1beta1.IDRange 1min:i 2max:i
extensions/v1beta1.IPBlock 1cidr:s 2except[s
extensions/v1beta1.Ingress 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:extensions/v1beta1.IngressSpec 3status:-
extensions/v1beta1.IngressBackend 1serviceName:s 2servicePort:N 3resource:v1.TypedLocalObjectReference
extensions/v1beta1.IngressRule 1host:s 2:extensions/v1beta1.IngressRuleValue
extensions/v1beta1.IngressRuleValue 1http:extensions/v1beta1.HTTPIngressRuleValue
extensions/v1beta1.IngressSpec 1backend:extensions/v1beta1.IngressBackend 2tls[extensions/v1beta1.IngressTLS 3rules[extensions/v1beta1.IngressRule 4ingressClassName:s!
extensions/v1beta1.IngressTLS 1hosts[s 2secretName:s
extensions/v1beta1.NetworkPolicy 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:extensions/v1beta1.NetworkPolicySpec 3status:-
extensions/v1beta1.NetworkPolicyEgressRule 1ports[extensions/v1beta1.NetworkPolicyPort 2to[extensions/v1beta1.NetworkPolicyPeer
extensions/v1beta1.NetworkPolicyIngressRule 1ports[extensions/v1beta1.NetworkPolicyPort 2from[extensions/v1beta1.NetworkPolicyPeer
extensions/v1beta1.NetworkPolicyPeer 1podSelector:meta.k8s.io/v1.LabelSelector 2namespaceSelector:meta.k8s.io/v1.LabelSelector 3ipBlock:extensions/v1beta1.IPBlock
extensions/v1beta1.NetworkPolicyPort 1protocol:s! 2port:N! 3endPort:i!
extensions/v1beta1.NetworkPolicySpec 1podSelector:meta.k8s.io/v1.LabelSelector 2ingress[extensions/v1beta1.NetworkPolicyIngressRule 3egress[extensions/v1beta1.NetworkPolicyEgressRule 4policyTypes[s
extensions/v1beta1.PodSecurityPolicy 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:extensions/v1beta1.PodSecurityPolicySpec
extensions/v1beta1.PodSecurityPolicySpec 1privileged:o 2defaultAddCapabilities[s 3requiredDropCapabilities[s 4allowedCapabilities[s 5volumes[s 6hostNetwork:o 7hostPorts[extensions/v1beta1.HostPortRange 8hostPID:o 9hostIPC:o 10seLinux:extensions/v1beta1.SELinuxStrategyOptions 11runAsUser:extensions/v1beta1.RunAsUserStrategyOptions 12supplementalGroups:extensions/v1beta1.SupplementalGroupsStrategyOptions 13fsGroup:extensions/v1beta1.FSGroupStrategyOptions 14readOnlyRootFilesystem:o 15defaultAllowPrivilegeEscalation:o! 16allowPrivilegeEscalation:o! 17allowedHostPaths[extensions/v1beta1.AllowedHostPath 18allowedFlexVolumes[extensions/v1beta1.AllowedFlexVolume 19allowedUnsafeSysctls[s 20forbiddenSysctls[s 21allowedProcMountTypes[s 22runAsGroup:extensions/v1beta1.RunAsGroupStrategyOptions 23allowedCSIDrivers[extensions/v1beta1.AllowedCSIDriver 24runtimeClass:extensions/v1beta1.RuntimeClassStrategyOptions
extensions/v1beta1.ReplicaSet 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:extensions/v1beta1.ReplicaSetSpec 3status:-
extensions/v1beta1.ReplicaSetSpec 1replicas:i! 2selector:meta.k8s.io/v1.LabelSelector 3template:v1.PodTemplateSpec 4minReadySeconds:i
extensions/v1beta1.RollbackConfig 1revision:i
extensions/v1beta1.RollingUpdateDaemonSet 1maxUnavailable:N! 2maxSurge:N!
extensions/v1beta1.RollingUpdateDeployment 1maxUnavailable:N! 2maxSurge:N!
extensions/v1beta1.RunAsGroupStrategyOptions 1rule:s 2ranges[extensions/v1beta1.IDRange
extensions/v1beta1.RunAsUserStrategyOptions 1rule:s 2ranges[extensions/v1beta1.IDRange
extensions/v1beta1.RuntimeClassStrategyOptions 1allowedRuntimeClassNames[s 2defaultRuntimeClassName:s!
extensions/v1beta1.SELinuxStrategyOptions 1rule:s 2seLinuxOptions:v1.SELinuxOptions
extensions/v1beta1.Scale 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:extensions/v1beta1.ScaleSpec 3status:-
extensions/v1beta1.ScaleSpec 1replicas:i
extensions/v1beta1.SupplementalGroupsStrategyOptions 1rule:s 2ranges[extensions/v1beta1.IDRange
flowcontrol.apiserver.k8s.io/v1.ExemptPriorityLevelConfiguration 1nominalConcurrencyShares:i! 2lendablePercent:i!
flowcontrol.apiserver.k8s.io/v1.FlowDistinguisherMethod 1type:s
flowcontrol.apiserver.k8s.io/v1.FlowSchema 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:flowcontrol.apiserver.k8s.io/v1.FlowSchemaSpec 3status:-
flowcontrol.apiserver.k8s.io/v1.FlowSchemaSpec 1priorityLevelConfiguration:flowcontrol.apiserver.k8s.io/v1.PriorityLevelConfigurationReference 2matchingPrecedence:i 3distinguisherMethod:flowcontrol.apiserver.k8s.io/v1.FlowDistinguisherMethod 4rules[flowcontrol.apiserver.k8s.io/v1.PolicyRulesWithSubjects
flowcontrol.apiserver.k8s.io/v1.GroupSubject 1name:s
flowcontrol.apiserver.k8s.io/v1.LimitResponse 1type:s 2queuing:flowcontrol.apiserver.k8s.io/v1.QueuingConfiguration
flowcontrol.apiserver.k8s.io/v1.LimitedPriorityLevelConfiguration 1nominalConcurrencyShares:i! 2limitResponse:flowcontrol.apiserver.k8s.io/v1.LimitResponse 3lendablePercent:i! 4borrowingLimitPercent:i!
flowcontrol.apiserver.k8s.io/v1.NonResourcePolicyRule 1verbs[s 6nonResourceURLs[s
flowcontrol.apiserver.k8s.io/v1.PolicyRulesWithSubjects 1subjects[flowcontrol.apiserver.k8s.io/v1.Subject 2resourceRules[flowcontrol.apiserver.k8s.io/v1.ResourcePolicyRule 3nonResourceRules[flowcontrol.apiserver.k8s.io/v1.NonResourcePolicyRule
flowcontrol.apiserver.k8s.io/v1.PriorityLevelConfiguration 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:flowcontrol.apiserver.k8s.io/v1.PriorityLevelConfigurationSpec 3status:-
flowcontrol.apiserver.k8s.io/v1.PriorityLevelConfigurationReference 1name:s
flowcontrol.apiserver.k8s.io/v1.PriorityLevelConfigurationSpec 1type:s 2limited:flowcontrol.apiserver.k8s.io/v1.LimitedPriorityLevelConfiguration 3exempt:flowcontrol.apiserver.k8s.io/v1.ExemptPriorityLevelConfiguration
flowcontrol.apiserver.k8s.io/v1.QueuingConfiguration 1queues:i 2handSize:i 3queueLengthLimit:i
flowcontrol.apiserver.k8s.io/v1.ResourcePolicyRule 1verbs[s 2apiGroups[s 3resources[s 4clusterScope:o 5namespaces[s
flowcontrol.apiserver.k8s.io/v1.ServiceAccountSubject 1namespace:s 2name:s
flowcontrol.apiserver.k8s.io/v1.Subject 1kind:s 2user:flowcontrol.apiserver.k8s.io/v1.UserSubject 3group:flowcontrol.apiserver.k8s.io/v1.GroupSubject 4serviceAccount:flowcontrol.apiserver.k8s.io/v1.ServiceAccountSubject
flowcontrol.apiserver.k8s.io/v1.UserSubject 1name:s
flowcontrol.apiserver.k8s.io/v1alpha1.ExemptPriorityLevelConfiguration 1nominalConcurrencyShares:i! 2lendablePercent:i!
flowcontrol.apiserver.k8s.io/v1alpha1.FlowDistinguisherMethod 1type:s
flowcontrol.apiserver.k8s.io/v1alpha1.FlowSchema 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:flowcontrol.apiserver.k8s.io/v1alpha1.FlowSchemaSpec 3status:-
flowcontrol.apiserver.k8s.io/v1alpha1.FlowSchemaSpec 1priorityLevelConfiguration:flowcontrol.apiserver.k8s.io/v1alpha1.PriorityLevelConfigurationReference 2matchingPrecedence:i 3distinguisherMethod:flowcontrol.apiserver.k8s.io/v1alpha1.FlowDistinguisherMethod 4rules[flowcontrol.apiserver.k8s.io/v1alpha1.PolicyRulesWithSubjects
flowcontrol.apiserver.k8s.io/v1alpha1.GroupSubject 1name:s
flowcontrol.apiserver.k8s.io/v1alpha1.LimitResponse 1type:s 2queuing:flowcontrol.apiserver.k8s.io/v1alpha1.QueuingConfiguration
flowcontrol.apiserver.k8s.io/v1alpha1.LimitedPriorityLevelConfiguration 1assuredConcurrencyShares:i 2limitResponse:flowcontrol.apiserver.k8s.io/v1alpha1.LimitResponse 3lendablePercent:i! 4borrowingLimitPercent:i!
flowcontrol.apiserver.k8s.io/v1alpha1.NonResourcePolicyRule 1verbs[s 6nonResourceURLs[s
flowcontrol.apiserver.k8s.io/v1alpha1.PolicyRulesWithSubjects 1subjects[flowcontrol.apiserver.k8s.io/v1alpha1.Subject 2resourceRules[flowcontrol.apiserver.k8s.io/v1alpha1.ResourcePolicyRule 3nonResourceRules[flowcontrol.apiserver.k8s.io/v1alpha1.NonResourcePolicyRule
flowcontrol.apiserver.k8s.io/v1alpha1.PriorityLevelConfiguration 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:flowcontrol.apiserver.k8s.io/v1alpha1.PriorityLevelConfigurationSpec 3status:-
flowcontrol.apiserver.k8s.io/v1alpha1.PriorityLevelConfigurationReference 1name:s
flowcontrol.apiserver.k8s.io/v1alpha1.PriorityLevelConfigurationSpec 1type:s 2limited:flowcontrol.apiserver.k8s.io/v1alpha1.LimitedPriorityLevelConfiguration 3exempt:flowcontrol.apiserver.k8s.io/v1alpha1.ExemptPriorityLevelConfiguration
flowcontrol.apiserver.k8s.io/v1alpha1.QueuingConfiguration 1queues:i 2handSize:i 3queueLengthLimit:i
flowcontrol.apiserver.k8s.io/v1alpha1.ResourcePolicyRule 1verbs[s 2apiGroups[s 3resources[s 4clusterScope:o 5namespaces[s
flowcontrol.apiserver.k8s.io/v1alpha1.ServiceAccountSubject 1namespace:s 2name:s
flowcontrol.apiserver.k8s.io/v1alpha1.Subject 1kind:s 2user:flowcontrol.apiserver.k8s.io/v1alpha1.UserSubject 3group:flowcontrol.apiserver.k8s.io/v1alpha1.GroupSubject 4serviceAccount:flowcontrol.apiserver.k8s.io/v1alpha1.ServiceAccountSubject
flowcontrol.apiserver.k8s.io/v1alpha1.UserSubject 1name:s
flowcontrol.apiserver.k8s.io/v1beta1.ExemptPriorityLevelConfiguration 1nominalConcurrencyShares:i! 2lendablePercent:i!
flowcontrol.apiserver.k8s.io/v1beta1.FlowDistinguisherMethod 1type:s
flowcontrol.apiserver.k8s.io/v1beta1.FlowSchema 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:flowcontrol.apiserver.k8s.io/v1beta1.FlowSchemaSpec 3status:-
flowcontrol.apiserver.k8s.io/v1beta1.FlowSchemaSpec 1priorityLevelConfiguration:flowcontrol.apiserver.k8s.io/v1beta1.PriorityLevelConfigurationReference 2matchingPrecedence:i 3distinguisherMethod:flowcontrol.apiserver.k8s.io/v1beta1.FlowDistinguisherMethod 4rules[flowcontrol.apiserver.k8s.io/v1beta1.PolicyRulesWithSubjects
flowcontrol.apiserver.k8s.io/v1beta1.GroupSubject 1name:s
flowcontrol.apiserver.k8s.io/v1beta1.LimitResponse 1type:s 2queuing:flowcontrol.apiserver.k8s.io/v1beta1.QueuingConfiguration
flowcontrol.apiserver.k8s.io/v1beta1.LimitedPriorityLevelConfiguration 1assuredConcurrencyShares:i 2limitResponse:flowcontrol.apiserver.k8s.io/v1beta1.LimitResponse 3lendablePercent:i! 4borrowingLimitPercent:i!
flowcontrol.apiserver.k8s.io/v1beta1.NonResourcePolicyRule 1verbs[s 6nonResourceURLs[s
flowcontrol.apiserver.k8s.io/v1beta1.PolicyRulesWithSubjects 1subjects[flowcontrol.apiserver.k8s.io/v1beta1.Subject 2resourceRules[flowcontrol.apiserver.k8s.io/v1beta1.ResourcePolicyRule 3nonResourceRules[flowcontrol.apiserver.k8s.io/v1beta1.NonResourcePolicyRule
flowcontrol.apiserver.k8s.io/v1beta1.PriorityLevelConfiguration 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:flowcontrol.apiserver.k8s.io/v1beta1.PriorityLevelConfigurationSpec 3status:-
flowcontrol.apiserver.k8s.io/v1beta1.PriorityLevelConfigurationReference 1name:s
flowcontrol.apiserver.k8s.io/v1beta1.PriorityLevelConfigurationSpec 1type:s 2limited:flowcontrol.apiserver.k8s.io/v1beta1.LimitedPriorityLevelConfiguration 3exempt:flowcontrol.apiserver.k8s.io/v1beta1.ExemptPriorityLevelConfiguration
flowcontrol.apiserver.k8s.io/v1beta1.QueuingConfiguration 1queues:i 2handSize:i 3queueLengthLimit:i
flowcontrol.apiserver.k8s.io/v1beta1.ResourcePolicyRule 1verbs[s 2apiGroups[s 3resources[s 4clusterScope:o 5namespaces[s
flowcontrol.apiserver.k8s.io/v1beta1.ServiceAccountSubject 1namespace:s 2name:s
flowcontrol.apiserver.k8s.io/v1beta1.Subject 1kind:s 2user:flowcontrol.apiserver.k8s.io/v1beta1.UserSubject 3group:flowcontrol.apiserver.k8s.io/v1beta1.GroupSubject 4serviceAccount:flowcontrol.apiserver.k8s.io/v1beta1.ServiceAccountSubject
flowcontrol.apiserver.k8s.io/v1beta1.UserSubject 1name:s
flowcontrol.apiserver.k8s.io/v1beta2.ExemptPriorityLevelConfiguration 1nominalConcurrencyShares:i! 2lendablePercent:i!
flowcontrol.apiserver.k8s.io/v1beta2.FlowDistinguisherMethod 1type:s
flowcontrol.apiserver.k8s.io/v1beta2.FlowSchema 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:flowcontrol.apiserver.k8s.io/v1beta2.FlowSchemaSpec 3status:-
flowcontrol.apiserver.k8s.io/v1beta2.FlowSchemaSpec 1priorityLevelConfiguration:flowcontrol.apiserver.k8s.io/v1beta2.PriorityLevelConfigurationReference 2matchingPrecedence:i 3distinguisherMethod:flowcontrol.apiserver.k8s.io/v1beta2.FlowDistinguisherMethod 4rules[flowcontrol.apiserver.k8s.io/v1beta2.PolicyRulesWithSubjects
flowcontrol.apiserver.k8s.io/v1beta2.GroupSubject 1name:s
flowcontrol.apiserver.k8s.io/v1beta2.LimitResponse 1type:s 2queuing:flowcontrol.apiserver.k8s.io/v1beta2.QueuingConfiguration
flowcontrol.apiserver.k8s.io/v1beta2.LimitedPriorityLevelConfiguration 1assuredConcurrencyShares:i 2limitResponse:flowcontrol.apiserver.k8s.io/v1beta2.LimitResponse 3lendablePercent:i! 4borrowingLimitPercent:i!
flowcontrol.apiserver.k8s.io/v1beta2.NonResourcePolicyRule 1verbs[s 6nonResourceURLs[s
flowcontrol.apiserver.k8s.io/v1beta2.PolicyRulesWithSubjects 1subjects[flowcontrol.apiserver.k8s.io/v1beta2.Subject 2resourceRules[flowcontrol.apiserver.k8s.io/v1beta2.ResourcePolicyRule 3nonResourceRules[flowcontrol.apiserver.k8s.io/v1beta2.NonResourcePolicyRule
flowcontrol.apiserver.k8s.io/v1beta2.PriorityLevelConfiguration 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:flowcontrol.apiserver.k8s.io/v1beta2.PriorityLevelConfigurationSpec 3status:-
flowcontrol.apiserver.k8s.io/v1beta2.PriorityLevelConfigurationReference 1name:s
flowcontrol.apiserver.k8s.io/v1beta2.PriorityLevelConfigurationSpec 1type:s 2limited:flowcontrol.apiserver.k8s.io/v1beta2.LimitedPriorityLevelConfiguration 3exempt:flowcontrol.apiserver.k8s.io/v1beta2.ExemptPriorityLevelConfiguration
flowcontrol.apiserver.k8s.io/v1beta2.QueuingConfiguration 1queues:i 2handSize:i 3queueLengthLimit:i
flowcontrol.apiserver.k8s.io/v1beta2.ResourcePolicyRule 1verbs[s 2apiGroups[s 3resources[s 4clusterScope:o 5namespaces[s
flowcontrol.apiserver.k8s.io/v1beta2.ServiceAccountSubject 1namespace:s 2name:s
flowcontrol.apiserver.k8s.io/v1beta2.Subject 1kind:s 2user:flowcontrol.apiserver.k8s.io/v1beta2.UserSubject 3group:flowcontrol.apiserver.k8s.io/v1beta2.GroupSubject 4serviceAccount:flowcontrol.apiserver.k8s.io/v1beta2.ServiceAccountSubject
flowcontrol.apiserver.k8s.io/v1beta2.UserSubject 1name:s
flowcontrol.apiserver.k8s.io/v1beta3.ExemptPriorityLevelConfiguration 1nominalConcurrencyShares:i! 2lendablePercent:i!
flowcontrol.apiserver.k8s.io/v1beta3.FlowDistinguisherMethod 1type:s
flowcontrol.apiserver.k8s.io/v1beta3.FlowSchema 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:flowcontrol.apiserver.k8s.io/v1beta3.FlowSchemaSpec 3status:-
flowcontrol.apiserver.k8s.io/v1beta3.FlowSchemaSpec 1priorityLevelConfiguration:flowcontrol.apiserver.k8s.io/v1beta3.PriorityLevelConfigurationReference 2matchingPrecedence:i 3distinguisherMethod:flowcontrol.apiserver.k8s.io/v1beta3.FlowDistinguisherMethod 4rules[flowcontrol.apiserver.k8s.io/v1beta3.PolicyRulesWithSubjects
flowcontrol.apiserver.k8s.io/v1beta3.GroupSubject 1name:s
flowcontrol.apiserver.k8s.io/v1beta3.LimitResponse 1type:s 2queuing:flowcontrol.apiserver.k8s.io/v1beta3.QueuingConfiguration
flowcontrol.apiserver.k8s.io/v1beta3.LimitedPriorityLevelConfiguration 1nominalConcurrencyShares:i 2limitResponse:flowcontrol.apiserver.k8s.io/v1beta3.LimitResponse 3lendablePercent:i! 4borrowingLimitPercent:i!
flowcontrol.apiserver.k8s.io/v1beta3.NonResourcePolicyRule 1verbs[s 6nonResourceURLs[s
flowcontrol.apiserver.k8s.io/v1beta3.PolicyRulesWithSubjects 1subjects[flowcontrol.apiserver.k8s.io/v1beta3.Subject 2resourceRules[flowcontrol.apiserver.k8s.io/v1beta3.ResourcePolicyRule 3nonResourceRules[flowcontrol.apiserver.k8s.io/v1beta3.NonResourcePolicyRule
flowcontrol.apiserver.k8s.io/v1beta3.PriorityLevelConfiguration 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:flowcontrol.apiserver.k8s.io/v1beta3.PriorityLevelConfigurationSpec 3status:-
flowcontrol.apiserver.k8s.io/v1beta3.PriorityLevelConfigurationReference 1name:s
flowcontrol.apiserver.k8s.io/v1beta3.PriorityLevelConfigurationSpec 1type:s 2limited:flowcontrol.apiserver.k8s.io/v1beta3.LimitedPriorityLevelConfiguration 3exempt:flowcontrol.apiserver.k8s.io/v1beta3.ExemptPriorityLevelConfiguration
flowcontrol.apiserver.k8s.io/v1beta3.QueuingConfiguration 1queues:i 2handSize:i 3queueLengthLimit:i
flowcontrol.apiserver.k8s.io/v1beta3.ResourcePolicyRule 1verbs[s 2apiGroups[s 3resources[s 4clusterScope:o 5namespaces[s
flowcontrol.apiserver.k8s.io/v1beta3.ServiceAccountSubject 1namespace:s 2name:s
flowcontrol.apiserver.k8s.io/v1beta3.Subject 1kind:s 2user:flowcontrol.apiserver.k8s.io/v1beta3.UserSubject 3group:flowcontrol.apiserver.k8s.io/v1beta3.GroupSubject 4serviceAccount:flowcontrol.apiserver.k8s.io/v1beta3.ServiceAccountSubject
flowcontrol.apiserver.k8s.io/v1beta3.UserSubject 1name:s
internal.apiserver.k8s.io/v1alpha1.StorageVersion 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:internal.apiserver.k8s.io/v1alpha1.StorageVersionSpec 3status:-
internal.apiserver.k8s.io/v1alpha1.StorageVersionSpec 
lifecycle.k8s.io/v1alpha1.Eviction 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:lifecycle.k8s.io/v1alpha1.EvictionSpec 3status:-
lifecycle.k8s.io/v1alpha1.EvictionPodReference 1name:s 2uid:s
lifecycle.k8s.io/v1alpha1.EvictionRequest 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:lifecycle.k8s.io/v1alpha1.EvictionRequestSpec 3status:-
lifecycle.k8s.io/v1alpha1.EvictionRequestPodReference 1name:s 2uid:s
lifecycle.k8s.io/v1alpha1.EvictionRequestSpec 1target:lifecycle.k8s.io/v1alpha1.EvictionRequestTarget 2requester:s 3intent:s
lifecycle.k8s.io/v1alpha1.EvictionRequestTarget 1pod:lifecycle.k8s.io/v1alpha1.EvictionRequestPodReference
lifecycle.k8s.io/v1alpha1.EvictionSpec 1target:lifecycle.k8s.io/v1alpha1.EvictionTarget
lifecycle.k8s.io/v1alpha1.EvictionTarget 1pod:lifecycle.k8s.io/v1alpha1.EvictionPodReference
meta.k8s.io/v1.DeleteOptions 1gracePeriodSeconds:i! 2preconditions:meta.k8s.io/v1.Preconditions 3orphanDependents:o! 4propagationPolicy:s! 5dryRun[s 6ignoreStoreReadErrorWithClusterBreakingPotential:o!
meta.k8s.io/v1.GroupResource 1group:s 2resource:s
meta.k8s.io/v1.GroupVersionKind 1group:s 2version:s 3kind:s
meta.k8s.io/v1.LabelSelector 1matchLabels{s 2matchExpressions[meta.k8s.io/v1.LabelSelectorRequirement
meta.k8s.io/v1.LabelSelectorRequirement 1key:s 2operator:s 3values[s
meta.k8s.io/v1.ManagedFieldsEntry 1manager:s 2operation:s 3apiVersion:s 4time:T! 6fieldsType:s 7fieldsV1:- 8subresource:s
meta.k8s.io/v1.ObjectMeta 1name:s 2generateName:s 3namespace:s 4selfLink:s 5uid:s 6resourceVersion:s 7generation:i 8creationTimestamp:T 9deletionTimestamp:T! 10deletionGracePeriodSeconds:i! 11labels{s 12annotations{s 13ownerReferences[meta.k8s.io/v1.OwnerReference 14finalizers[s 15clusterName:s 17managedFields[meta.k8s.io/v1.ManagedFieldsEntry
meta.k8s.io/v1.OwnerReference 1kind:s 3name:s 4uid:s 5apiVersion:s 6controller:o! 7blockOwnerDeletion:o!
meta.k8s.io/v1.Preconditions 1uid:s! 2resourceVersion:s!
networking.k8s.io/v1.HTTPIngressPath 1path:s 2backend:networking.k8s.io/v1.IngressBackend 3pathType:s!
networking.k8s.io/v1.HTTPIngressRuleValue 1paths[networking.k8s.io/v1.HTTPIngressPath
networking.k8s.io/v1.IPAddress 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1.IPAddressSpec
networking.k8s.io/v1.IPAddressSpec 1parentRef:networking.k8s.io/v1.ParentReference
networking.k8s.io/v1.IPBlock 1cidr:s 2except[s
networking.k8s.io/v1.Ingress 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1.IngressSpec 3status:-
networking.k8s.io/v1.IngressBackend 3resource:v1.TypedLocalObjectReference 4service:networking.k8s.io/v1.IngressServiceBackend
networking.k8s.io/v1.IngressClass 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1.IngressClassSpec
networking.k8s.io/v1.IngressClassParametersReference 1apiGroup:s! 2kind:s 3name:s 4scope:s! 5namespace:s!
networking.k8s.io/v1.IngressClassSpec 1controller:s 2parameters:networking.k8s.io/v1.IngressClassParametersReference
networking.k8s.io/v1.IngressRule 1host:s 2:networking.k8s.io/v1.IngressRuleValue
networking.k8s.io/v1.IngressRuleValue 1http:networking.k8s.io/v1.HTTPIngressRuleValue
networking.k8s.io/v1.IngressServiceBackend 1name:s 2port:networking.k8s.io/v1.ServiceBackendPort
networking.k8s.io/v1.IngressSpec 1defaultBackend:networking.k8s.io/v1.IngressBackend 2tls[networking.k8s.io/v1.IngressTLS 3rules[networking.k8s.io/v1.IngressRule 4ingressClassName:s!
networking.k8s.io/v1.IngressTLS 1hosts[s 2secretName:s
networking.k8s.io/v1.NetworkPolicy 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1.NetworkPolicySpec 3status:-
networking.k8s.io/v1.NetworkPolicyEgressRule 1ports[networking.k8s.io/v1.NetworkPolicyPort 2to[networking.k8s.io/v1.NetworkPolicyPeer
networking.k8s.io/v1.NetworkPolicyIngressRule 1ports[networking.k8s.io/v1.NetworkPolicyPort 2from[networking.k8s.io/v1.NetworkPolicyPeer
networking.k8s.io/v1.NetworkPolicyPeer 1podSelector:meta.k8s.io/v1.LabelSelector 2namespaceSelector:meta.k8s.io/v1.LabelSelector 3ipBlock:networking.k8s.io/v1.IPBlock
networking.k8s.io/v1.NetworkPolicyPort 1protocol:s! 2port:N! 3endPort:i!
networking.k8s.io/v1.NetworkPolicySpec 1podSelector:meta.k8s.io/v1.LabelSelector 2ingress[networking.k8s.io/v1.NetworkPolicyIngressRule 3egress[networking.k8s.io/v1.NetworkPolicyEgressRule 4policyTypes[s
networking.k8s.io/v1.ParentReference 1group:s 2resource:s 3namespace:s 4name:s
networking.k8s.io/v1.ServiceBackendPort 1name:s 2number:i
networking.k8s.io/v1.ServiceCIDR 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1.ServiceCIDRSpec 3status:-
networking.k8s.io/v1.ServiceCIDRSpec 1cidrs[s
networking.k8s.io/v1alpha1.ClusterCIDR 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1alpha1.ClusterCIDRSpec
networking.k8s.io/v1alpha1.ClusterCIDRSpec 1nodeSelector:v1.NodeSelector 2perNodeHostBits:i 3ipv4:s 4ipv6:s
networking.k8s.io/v1alpha1.IPAddress 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1alpha1.IPAddressSpec
networking.k8s.io/v1alpha1.IPAddressSpec 1parentRef:networking.k8s.io/v1alpha1.ParentReference
networking.k8s.io/v1alpha1.ParentReference 1group:s 2resource:s 3namespace:s 4name:s 5uid:s
networking.k8s.io/v1alpha1.ServiceCIDR 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1alpha1.ServiceCIDRSpec 3status:-
networking.k8s.io/v1alpha1.ServiceCIDRSpec 1cidrs[s
networking.k8s.io/v1beta1.HTTPIngressPath 1path:s 2backend:networking.k8s.io/v1beta1.IngressBackend 3pathType:s!
networking.k8s.io/v1beta1.HTTPIngressRuleValue 1paths[networking.k8s.io/v1beta1.HTTPIngressPath
networking.k8s.io/v1beta1.IPAddress 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1beta1.IPAddressSpec
networking.k8s.io/v1beta1.IPAddressSpec 1parentRef:networking.k8s.io/v1beta1.ParentReference
networking.k8s.io/v1beta1.Ingress 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1beta1.IngressSpec 3status:-
networking.k8s.io/v1beta1.IngressBackend 1serviceName:s 2servicePort:N 3resource:v1.TypedLocalObjectReference
networking.k8s.io/v1beta1.IngressClass 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1beta1.IngressClassSpec
networking.k8s.io/v1beta1.IngressClassParametersReference 1apiGroup:s! 2kind:s 3name:s 4scope:s! 5namespace:s!
networking.k8s.io/v1beta1.IngressClassSpec 1controller:s 2parameters:networking.k8s.io/v1beta1.IngressClassParametersReference
networking.k8s.io/v1beta1.IngressRule 1host:s 2:networking.k8s.io/v1beta1.IngressRuleValue
networking.k8s.io/v1beta1.IngressRuleValue 1http:networking.k8s.io/v1beta1.HTTPIngressRuleValue
networking.k8s.io/v1beta1.IngressSpec 1backend:networking.k8s.io/v1beta1.IngressBackend 2tls[networking.k8s.io/v1beta1.IngressTLS 3rules[networking.k8s.io/v1beta1.IngressRule 4ingressClassName:s!
networking.k8s.io/v1beta1.IngressTLS 1hosts[s 2secretName:s
networking.k8s.io/v1beta1.ParentReference 1group:s 2resource:s 3namespace:s 4name:s
networking.k8s.io/v1beta1.ServiceCIDR 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:networking.k8s.io/v1beta1.ServiceCIDRSpec 3status:-
networking.k8s.io/v1beta1.ServiceCIDRSpec 1cidrs[s
node.k8s.io/v1.Overhead 1podFixed{Q
node.k8s.io/v1.RuntimeClass 1metadata:meta.k8s.io/v1.ObjectMeta 2handler:s 3overhead:node.k8s.io/v1.Overhead 4scheduling:node.k8s.io/v1.Scheduling
node.k8s.io/v1.Scheduling 1nodeSelector{s 2tolerations[v1.Toleration
node.k8s.io/v1alpha1.Overhead 1podFixed{Q
node.k8s.io/v1alpha1.RuntimeClass 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:node.k8s.io/v1alpha1.RuntimeClassSpec
node.k8s.io/v1alpha1.RuntimeClassSpec 1runtimeHandler:s 2overhead:node.k8s.io/v1alpha1.Overhead 3scheduling:node.k8s.io/v1alpha1.Scheduling
node.k8s.io/v1alpha1.Scheduling 1nodeSelector{s 2tolerations[v1.Toleration
node.k8s.io/v1beta1.Overhead 1podFixed{Q
node.k8s.io/v1beta1.RuntimeClass 1metadata:meta.k8s.io/v1.ObjectMeta 2handler:s 3overhead:node.k8s.io/v1beta1.Overhead 4scheduling:node.k8s.io/v1beta1.Scheduling
node.k8s.io/v1beta1.Scheduling 1nodeSelector{s 2tolerations[v1.Toleration
policy/v1.Eviction 1metadata:meta.k8s.io/v1.ObjectMeta 2deleteOptions:meta.k8s.io/v1.DeleteOptions
policy/v1.PodDisruptionBudget 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:policy/v1.PodDisruptionBudgetSpec 3status:-
policy/v1.PodDisruptionBudgetSpec 1minAvailable:N! 2selector:meta.k8s.io/v1.LabelSelector 3maxUnavailable:N! 4unhealthyPodEvictionPolicy:s!
policy/v1beta1.AllowedCSIDriver 1name:s
policy/v1beta1.AllowedFlexVolume 1driver:s
policy/v1beta1.AllowedHostPath 1pathPrefix:s 2readOnly:o
policy/v1beta1.Eviction 1metadata:meta.k8s.io/v1.ObjectMeta 2deleteOptions:meta.k8s.io/v1.DeleteOptions
policy/v1beta1.FSGroupStrategyOptions 1rule:s 2ranges[policy/v1beta1.IDRange
policy/v1beta1.HostPortRange 1min:i 2max:i
policy/v1beta1.IDRange 1min:i 2max:i
policy/v1beta1.PodDisruptionBudget 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:policy/v1beta1.PodDisruptionBudgetSpec 3status:-
policy/v1beta1.PodDisruptionBudgetSpec 1minAvailable:N! 2selector:meta.k8s.io/v1.LabelSelector 3maxUnavailable:N! 4unhealthyPodEvictionPolicy:s!
policy/v1beta1.PodSecurityPolicy 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:policy/v1beta1.PodSecurityPolicySpec
policy/v1beta1.PodSecurityPolicySpec 1privileged:o 2defaultAddCapabilities[s 3requiredDropCapabilities[s 4allowedCapabilities[s 5volumes[s 6hostNetwork:o 7hostPorts[policy/v1beta1.HostPortRange 8hostPID:o 9hostIPC:o 10seLinux:policy/v1beta1.SELinuxStrategyOptions 11runAsUser:policy/v1beta1.RunAsUserStrategyOptions 12supplementalGroups:policy/v1beta1.SupplementalGroupsStrategyOptions 13fsGroup:policy/v1beta1.FSGroupStrategyOptions 14readOnlyRootFilesystem:o 15defaultAllowPrivilegeEscalation:o! 16allowPrivilegeEscalation:o! 17allowedHostPaths[policy/v1beta1.AllowedHostPath 18allowedFlexVolumes[policy/v1beta1.AllowedFlexVolume 19allowedUnsafeSysctls[s 20forbiddenSysctls[s 21allowedProcMountTypes[s 22runAsGroup:policy/v1beta1.RunAsGroupStrategyOptions 23allowedCSIDrivers[policy/v1beta1.AllowedCSIDriver 24runtimeClass:policy/v1beta1.RuntimeClassStrategyOptions
policy/v1beta1.RunAsGroupStrategyOptions 1rule:s 2ranges[policy/v1beta1.IDRange
policy/v1beta1.RunAsUserStrategyOptions 1rule:s 2ranges[policy/v1beta1.IDRange
policy/v1beta1.RuntimeClassStrategyOptions 1allowedRuntimeClassNames[s 2defaultRuntimeClassName:s!
policy/v1beta1.SELinuxStrategyOptions 1rule:s 2seLinuxOptions:v1.SELinuxOptions
policy/v1beta1.SupplementalGroupsStrategyOptions 1rule:s 2ranges[policy/v1beta1.IDRange
rbac.authorization.k8s.io/v1.AggregationRule 1clusterRoleSelectors[meta.k8s.io/v1.LabelSelector
rbac.authorization.k8s.io/v1.ClusterRole 1metadata:meta.k8s.io/v1.ObjectMeta 2rules[rbac.authorization.k8s.io/v1.PolicyRule 3aggregationRule:rbac.authorization.k8s.io/v1.AggregationRule
rbac.authorization.k8s.io/v1.ClusterRoleBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2subjects[rbac.authorization.k8s.io/v1.Subject 3roleRef:rbac.authorization.k8s.io/v1.RoleRef
rbac.authorization.k8s.io/v1.PolicyRule 1verbs[s 2apiGroups[s 3resources[s 4resourceNames[s 5nonResourceURLs[s
rbac.authorization.k8s.io/v1.Role 1metadata:meta.k8s.io/v1.ObjectMeta 2rules[rbac.authorization.k8s.io/v1.PolicyRule
rbac.authorization.k8s.io/v1.RoleBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2subjects[rbac.authorization.k8s.io/v1.Subject 3roleRef:rbac.authorization.k8s.io/v1.RoleRef
rbac.authorization.k8s.io/v1.RoleRef 1apiGroup:s 2kind:s 3name:s
rbac.authorization.k8s.io/v1.Subject 1kind:s 2apiGroup:s 3name:s 4namespace:s
rbac.authorization.k8s.io/v1alpha1.AggregationRule 1clusterRoleSelectors[meta.k8s.io/v1.LabelSelector
rbac.authorization.k8s.io/v1alpha1.ClusterRole 1metadata:meta.k8s.io/v1.ObjectMeta 2rules[rbac.authorization.k8s.io/v1alpha1.PolicyRule 3aggregationRule:rbac.authorization.k8s.io/v1alpha1.AggregationRule
rbac.authorization.k8s.io/v1alpha1.ClusterRoleBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2subjects[rbac.authorization.k8s.io/v1alpha1.Subject 3roleRef:rbac.authorization.k8s.io/v1alpha1.RoleRef
rbac.authorization.k8s.io/v1alpha1.PolicyRule 1verbs[s 3apiGroups[s 4resources[s 5resourceNames[s 6nonResourceURLs[s
rbac.authorization.k8s.io/v1alpha1.Role 1metadata:meta.k8s.io/v1.ObjectMeta 2rules[rbac.authorization.k8s.io/v1alpha1.PolicyRule
rbac.authorization.k8s.io/v1alpha1.RoleBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2subjects[rbac.authorization.k8s.io/v1alpha1.Subject 3roleRef:rbac.authorization.k8s.io/v1alpha1.RoleRef
rbac.authorization.k8s.io/v1alpha1.RoleRef 1apiGroup:s 2kind:s 3name:s
rbac.authorization.k8s.io/v1alpha1.Subject 1kind:s 2apiVersion:s 3name:s 4namespace:s
rbac.authorization.k8s.io/v1beta1.AggregationRule 1clusterRoleSelectors[meta.k8s.io/v1.LabelSelector
rbac.authorization.k8s.io/v1beta1.ClusterRole 1metadata:meta.k8s.io/v1.ObjectMeta 2rules[rbac.authorization.k8s.io/v1beta1.PolicyRule 3aggregationRule:rbac.authorization.k8s.io/v1beta1.AggregationRule
rbac.authorization.k8s.io/v1beta1.ClusterRoleBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2subjects[rbac.authorization.k8s.io/v1beta1.Subject 3roleRef:rbac.authorization.k8s.io/v1beta1.RoleRef
rbac.authorization.k8s.io/v1beta1.PolicyRule 1verbs[s 2apiGroups[s 3resources[s 4resourceNames[s 5nonResourceURLs[s
rbac.authorization.k8s.io/v1beta1.Role 1metadata:meta.k8s.io/v1.ObjectMeta 2rules[rbac.authorization.k8s.io/v1beta1.PolicyRule
rbac.authorization.k8s.io/v1beta1.RoleBinding 1metadata:meta.k8s.io/v1.ObjectMeta 2subjects[rbac.authorization.k8s.io/v1beta1.Subject 3roleRef:rbac.authorization.k8s.io/v1beta1.RoleRef
rbac.authorization.k8s.io/v1beta1.RoleRef 1apiGroup:s 2kind:s 3name:s
rbac.authorization.k8s.io/v1beta1.Subject 1kind:s 2apiGroup:s 3name:s 4namespace:s
resource.k8s.io/v1.CELDeviceSelector 1expression:s
resource.k8s.io/v1.CapacityRequestPolicy 1default:Q! 3validValues[Q 4validRange:resource.k8s.io/v1.CapacityRequestPolicyRange
resource.k8s.io/v1.CapacityRequestPolicyRange 1min:Q! 2max:Q! 3step:Q!
resource.k8s.io/v1.CapacityRequirements 1requests{Q
resource.k8s.io/v1.Counter 1value:Q 2consumptionPolicy:resource.k8s.io/v1.CapacityRequestPolicy
resource.k8s.io/v1.CounterRequirement 1value:Q! 2valueFrom:resource.k8s.io/v1.CounterValueFrom
resource.k8s.io/v1.CounterSet 1name:s 2counters{resource.k8s.io/v1.Counter
resource.k8s.io/v1.CounterValueFrom 1capacityName:s
resource.k8s.io/v1.Device 1name:s 2attributes{resource.k8s.io/v1.DeviceAttribute 3capacity{resource.k8s.io/v1.DeviceCapacity 4consumesCounters[resource.k8s.io/v1.DeviceCounterConsumption 5nodeName:s! 6nodeSelector:v1.NodeSelector 7allNodes:o! 8taints[resource.k8s.io/v1.DeviceTaint 9bindsToNode:o! 10bindingConditions[s 11bindingFailureConditions[s 12allowMultipleAllocations:o! 14nodeAllocatableResources{resource.k8s.io/v1.NodeAllocatableResource
resource.k8s.io/v1.DeviceAttribute 2int:i! 3bool:o! 4string:s! 5version:s! 6ints[i 7bools[o 8strings[s 9versions[s
resource.k8s.io/v1.DeviceCapacity 1value:Q 2requestPolicy:resource.k8s.io/v1.CapacityRequestPolicy
resource.k8s.io/v1.DeviceClaim 1requests[resource.k8s.io/v1.DeviceRequest 2constraints[resource.k8s.io/v1.DeviceConstraint 3config[resource.k8s.io/v1.DeviceClaimConfiguration
resource.k8s.io/v1.DeviceClaimConfiguration 1requests[s 2:resource.k8s.io/v1.DeviceConfiguration
resource.k8s.io/v1.DeviceClass 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1.DeviceClassSpec
resource.k8s.io/v1.DeviceClassConfiguration 1:resource.k8s.io/v1.DeviceConfiguration
resource.k8s.io/v1.DeviceClassSpec 1selectors[resource.k8s.io/v1.DeviceSelector 2config[resource.k8s.io/v1.DeviceClassConfiguration 4extendedResourceName:s! 5extendedResourceRequest:resource.k8s.io/v1.ExtendedResourceRequest
resource.k8s.io/v1.DeviceConfiguration 1opaque:resource.k8s.io/v1.OpaqueDeviceConfiguration
resource.k8s.io/v1.DeviceConstraint 1requests[s 2matchAttribute:s! 3distinctAttribute:s!
resource.k8s.io/v1.DeviceCounterConsumption 1counterSet:s 2counters{resource.k8s.io/v1.CounterRequirement 3compatibilityGroups[s
resource.k8s.io/v1.DeviceDerivedAttribute 1name:s 2expression:s
resource.k8s.io/v1.DeviceRequest 1name:s 2exactly:resource.k8s.io/v1.ExactDeviceRequest 3firstAvailable[resource.k8s.io/v1.DeviceSubRequest
resource.k8s.io/v1.DeviceSelector 1cel:resource.k8s.io/v1.CELDeviceSelector
resource.k8s.io/v1.DeviceSubRequest 1name:s 2deviceClassName:s 3selectors[resource.k8s.io/v1.DeviceSelector 4allocationMode:s 5count:i 6tolerations[resource.k8s.io/v1.DeviceToleration 7capacity:resource.k8s.io/v1.CapacityRequirements 8derivedAttributes[resource.k8s.io/v1.DeviceDerivedAttribute
resource.k8s.io/v1.DeviceTaint 1key:s 2value:s 3effect:s 4timeAdded:T!
resource.k8s.io/v1.DeviceTaintRule 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1.DeviceTaintRuleSpec 3status:-
resource.k8s.io/v1.DeviceTaintRuleSpec 1deviceSelector:resource.k8s.io/v1.DeviceTaintSelector 2taint:resource.k8s.io/v1.DeviceTaint
resource.k8s.io/v1.DeviceTaintSelector 2driver:s! 3pool:s! 4device:s! 6all:o!
resource.k8s.io/v1.DeviceToleration 1key:s 2operator:s 3value:s 4effect:s 5tolerationSeconds:i!
resource.k8s.io/v1.ExactDeviceRequest 1deviceClassName:s 2selectors[resource.k8s.io/v1.DeviceSelector 3allocationMode:s 4count:i 5adminAccess:o! 6tolerations[resource.k8s.io/v1.DeviceToleration 7capacity:resource.k8s.io/v1.CapacityRequirements 8derivedAttributes[resource.k8s.io/v1.DeviceDerivedAttribute
resource.k8s.io/v1.ExtendedResourceRequest 1capacity:resource.k8s.io/v1.CapacityRequirements
resource.k8s.io/v1.NodeAllocatableMapping 1capacityKey:s! 2capacityMultiplier:Q! 3deviceMultiplier:Q!
resource.k8s.io/v1.NodeAllocatableOverhead 1perPod:Q! 2perContainer:Q!
resource.k8s.io/v1.NodeAllocatableResource 3mapping:resource.k8s.io/v1.NodeAllocatableMapping 4overhead:resource.k8s.io/v1.NodeAllocatableOverhead
resource.k8s.io/v1.OpaqueDeviceConfiguration 1driver:s 2parameters:R
resource.k8s.io/v1.ResourceClaim 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1.ResourceClaimSpec 3status:-
resource.k8s.io/v1.ResourceClaimSpec 1devices:resource.k8s.io/v1.DeviceClaim
resource.k8s.io/v1.ResourceClaimTemplate 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1.ResourceClaimTemplateSpec
resource.k8s.io/v1.ResourceClaimTemplateSpec 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1.ResourceClaimSpec
resource.k8s.io/v1.ResourcePool 1name:s 2generation:i 3resourceSliceCount:i
resource.k8s.io/v1.ResourceSlice 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1.ResourceSliceSpec
resource.k8s.io/v1.ResourceSliceSpec 1driver:s 2pool:resource.k8s.io/v1.ResourcePool 3nodeName:s! 4nodeSelector:v1.NodeSelector 5allNodes:o! 6devices[resource.k8s.io/v1.Device 7perDeviceNodeSelection:o! 8sharedCounters[resource.k8s.io/v1.CounterSet 9partitionTypeAttribute:s! 10skipNodeOperations[s
resource.k8s.io/v1alpha2.PodSchedulingContext 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1alpha2.PodSchedulingContextSpec 3status:-
resource.k8s.io/v1alpha2.PodSchedulingContextSpec 1selectedNode:s 2potentialNodes[s
resource.k8s.io/v1alpha2.ResourceClaim 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1alpha2.ResourceClaimSpec 3status:-
resource.k8s.io/v1alpha2.ResourceClaimParametersReference 1apiGroup:s 2kind:s 3name:s
resource.k8s.io/v1alpha2.ResourceClaimSpec 1resourceClassName:s 2parametersRef:resource.k8s.io/v1alpha2.ResourceClaimParametersReference 3allocationMode:s
resource.k8s.io/v1alpha2.ResourceClaimTemplate 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1alpha2.ResourceClaimTemplateSpec
resource.k8s.io/v1alpha2.ResourceClaimTemplateSpec 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1alpha2.ResourceClaimSpec
resource.k8s.io/v1alpha2.ResourceClass 1metadata:meta.k8s.io/v1.ObjectMeta 2driverName:s 3parametersRef:resource.k8s.io/v1alpha2.ResourceClassParametersReference 4suitableNodes:v1.NodeSelector
resource.k8s.io/v1alpha2.ResourceClassParametersReference 1apiGroup:s 2kind:s 3name:s 4namespace:s
resource.k8s.io/v1alpha3.BasicDevice 1attributes{resource.k8s.io/v1alpha3.DeviceAttribute 2capacity{Q
resource.k8s.io/v1alpha3.CELDeviceSelector 1expression:s
resource.k8s.io/v1alpha3.Device 1name:s 2basic:resource.k8s.io/v1alpha3.BasicDevice
resource.k8s.io/v1alpha3.DeviceAttribute 2int:i! 3bool:o! 4string:s! 5version:s!
resource.k8s.io/v1alpha3.DeviceClaim 1requests[resource.k8s.io/v1alpha3.DeviceRequest 2constraints[resource.k8s.io/v1alpha3.DeviceConstraint 3config[resource.k8s.io/v1alpha3.DeviceClaimConfiguration
resource.k8s.io/v1alpha3.DeviceClaimConfiguration 1requests[s 2:resource.k8s.io/v1alpha3.DeviceConfiguration
resource.k8s.io/v1alpha3.DeviceClass 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1alpha3.DeviceClassSpec
resource.k8s.io/v1alpha3.DeviceClassConfiguration 1:resource.k8s.io/v1alpha3.DeviceConfiguration
resource.k8s.io/v1alpha3.DeviceClassSpec 1selectors[resource.k8s.io/v1alpha3.DeviceSelector 2config[resource.k8s.io/v1alpha3.DeviceClassConfiguration
resource.k8s.io/v1alpha3.DeviceConfiguration 1opaque:resource.k8s.io/v1alpha3.OpaqueDeviceConfiguration
resource.k8s.io/v1alpha3.DeviceConstraint 1requests[s 2matchAttribute:s!
resource.k8s.io/v1alpha3.DeviceRequest 1name:s 2deviceClassName:s 3selectors[resource.k8s.io/v1alpha3.DeviceSelector 4allocationMode:s 5count:i 6adminAccess:o!
resource.k8s.io/v1alpha3.DeviceSelector 1cel:resource.k8s.io/v1alpha3.CELDeviceSelector
resource.k8s.io/v1alpha3.DeviceTaint 1key:s 2value:s 3effect:s 4timeAdded:T!
resource.k8s.io/v1alpha3.DeviceTaintRule 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1alpha3.DeviceTaintRuleSpec 3status:-
resource.k8s.io/v1alpha3.DeviceTaintRuleSpec 1deviceSelector:resource.k8s.io/v1alpha3.DeviceTaintSelector 2taint:resource.k8s.io/v1alpha3.DeviceTaint
resource.k8s.io/v1alpha3.DeviceTaintSelector 2driver:s! 3pool:s! 4device:s! 6all:o!
resource.k8s.io/v1alpha3.OpaqueDeviceConfiguration 1driver:s 2parameters:R
resource.k8s.io/v1alpha3.ResourceClaim 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1alpha3.ResourceClaimSpec 3status:-
resource.k8s.io/v1alpha3.ResourceClaimSpec 1devices:resource.k8s.io/v1alpha3.DeviceClaim
resource.k8s.io/v1alpha3.ResourceClaimTemplate 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1alpha3.ResourceClaimTemplateSpec
resource.k8s.io/v1alpha3.ResourceClaimTemplateSpec 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1alpha3.ResourceClaimSpec
resource.k8s.io/v1alpha3.ResourcePool 1name:s 2generation:i 3resourceSliceCount:i
resource.k8s.io/v1alpha3.ResourcePoolStatusRequest 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1alpha3.ResourcePoolStatusRequestSpec 3status:-
resource.k8s.io/v1alpha3.ResourcePoolStatusRequestSpec 1driver:s 2poolName:s! 3limit:i! 4defaultPartitionTypeAttribute:s!
resource.k8s.io/v1alpha3.ResourceSlice 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1alpha3.ResourceSliceSpec
resource.k8s.io/v1alpha3.ResourceSliceSpec 1driver:s 2pool:resource.k8s.io/v1alpha3.ResourcePool 3nodeName:s 4nodeSelector:v1.NodeSelector 5allNodes:o 6devices[resource.k8s.io/v1alpha3.Device
resource.k8s.io/v1beta1.BasicDevice 1attributes{resource.k8s.io/v1beta1.DeviceAttribute 2capacity{resource.k8s.io/v1beta1.DeviceCapacity 3consumesCounters[resource.k8s.io/v1beta1.DeviceCounterConsumption 4nodeName:s! 5nodeSelector:v1.NodeSelector 6allNodes:o! 7taints[resource.k8s.io/v1beta1.DeviceTaint 8bindsToNode:o! 9bindingConditions[s 10bindingFailureConditions[s 11allowMultipleAllocations:o! 14nodeAllocatableResources{resource.k8s.io/v1beta1.NodeAllocatableResource
resource.k8s.io/v1beta1.CELDeviceSelector 1expression:s
resource.k8s.io/v1beta1.CapacityRequestPolicy 1default:Q! 3validValues[Q 4validRange:resource.k8s.io/v1beta1.CapacityRequestPolicyRange
resource.k8s.io/v1beta1.CapacityRequestPolicyRange 1min:Q! 2max:Q! 3step:Q!
resource.k8s.io/v1beta1.CapacityRequirements 1requests{Q
resource.k8s.io/v1beta1.Counter 1value:Q 2consumptionPolicy:resource.k8s.io/v1beta1.CapacityRequestPolicy
resource.k8s.io/v1beta1.CounterRequirement 1value:Q! 2valueFrom:resource.k8s.io/v1beta1.CounterValueFrom
resource.k8s.io/v1beta1.CounterSet 1name:s 2counters{resource.k8s.io/v1beta1.Counter
resource.k8s.io/v1beta1.CounterValueFrom 1capacityName:s
resource.k8s.io/v1beta1.Device 1name:s 2basic:resource.k8s.io/v1beta1.BasicDevice
resource.k8s.io/v1beta1.DeviceAttribute 2int:i! 3bool:o! 4string:s! 5version:s! 6ints[i 7bools[o 8strings[s 9versions[s
resource.k8s.io/v1beta1.DeviceCapacity 1value:Q 2requestPolicy:resource.k8s.io/v1beta1.CapacityRequestPolicy
resource.k8s.io/v1beta1.DeviceClaim 1requests[resource.k8s.io/v1beta1.DeviceRequest 2constraints[resource.k8s.io/v1beta1.DeviceConstraint 3config[resource.k8s.io/v1beta1.DeviceClaimConfiguration
resource.k8s.io/v1beta1.DeviceClaimConfiguration 1requests[s 2:resource.k8s.io/v1beta1.DeviceConfiguration
resource.k8s.io/v1beta1.DeviceClass 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1beta1.DeviceClassSpec
resource.k8s.io/v1beta1.DeviceClassConfiguration 1:resource.k8s.io/v1beta1.DeviceConfiguration
resource.k8s.io/v1beta1.DeviceClassSpec 1selectors[resource.k8s.io/v1beta1.DeviceSelector 2config[resource.k8s.io/v1beta1.DeviceClassConfiguration 4extendedResourceName:s! 5extendedResourceRequest:resource.k8s.io/v1beta1.ExtendedResourceRequest
resource.k8s.io/v1beta1.DeviceConfiguration 1opaque:resource.k8s.io/v1beta1.OpaqueDeviceConfiguration
resource.k8s.io/v1beta1.DeviceConstraint 1requests[s 2matchAttribute:s! 3distinctAttribute:s!
resource.k8s.io/v1beta1.DeviceCounterConsumption 1counterSet:s 2counters{resource.k8s.io/v1beta1.CounterRequirement 3compatibilityGroups[s
resource.k8s.io/v1beta1.DeviceDerivedAttribute 1name:s 2expression:s
resource.k8s.io/v1beta1.DeviceRequest 1name:s 2deviceClassName:s 3selectors[resource.k8s.io/v1beta1.DeviceSelector 4allocationMode:s 5count:i 6adminAccess:o! 7firstAvailable[resource.k8s.io/v1beta1.DeviceSubRequest 8tolerations[resource.k8s.io/v1beta1.DeviceToleration 9capacity:resource.k8s.io/v1beta1.CapacityRequirements 10derivedAttributes[resource.k8s.io/v1beta1.DeviceDerivedAttribute
resource.k8s.io/v1beta1.DeviceSelector 1cel:resource.k8s.io/v1beta1.CELDeviceSelector
resource.k8s.io/v1beta1.DeviceSubRequest 1name:s 2deviceClassName:s 3selectors[resource.k8s.io/v1beta1.DeviceSelector 4allocationMode:s 5count:i 7tolerations[resource.k8s.io/v1beta1.DeviceToleration 8capacity:resource.k8s.io/v1beta1.CapacityRequirements 9derivedAttributes[resource.k8s.io/v1beta1.DeviceDerivedAttribute
resource.k8s.io/v1beta1.DeviceTaint 1key:s 2value:s 3effect:s 4timeAdded:T!
resource.k8s.io/v1beta1.DeviceToleration 1key:s 2operator:s 3value:s 4effect:s 5tolerationSeconds:i!
resource.k8s.io/v1beta1.ExtendedResourceRequest 1capacity:resource.k8s.io/v1beta1.CapacityRequirements
resource.k8s.io/v1beta1.NodeAllocatableMapping 1capacityKey:s! 2capacityMultiplier:Q! 3deviceMultiplier:Q!
resource.k8s.io/v1beta1.NodeAllocatableOverhead 1perPod:Q! 2perContainer:Q!
resource.k8s.io/v1beta1.NodeAllocatableResource 3mapping:resource.k8s.io/v1beta1.NodeAllocatableMapping 4overhead:resource.k8s.io/v1beta1.NodeAllocatableOverhead
resource.k8s.io/v1beta1.OpaqueDeviceConfiguration 1driver:s 2parameters:R
resource.k8s.io/v1beta1.ResourceClaim 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1beta1.ResourceClaimSpec 3status:-
resource.k8s.io/v1beta1.ResourceClaimSpec 1devices:resource.k8s.io/v1beta1.DeviceClaim
resource.k8s.io/v1beta1.ResourceClaimTemplate 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1beta1.ResourceClaimTemplateSpec
resource.k8s.io/v1beta1.ResourceClaimTemplateSpec 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1beta1.ResourceClaimSpec
resource.k8s.io/v1beta1.ResourcePool 1name:s 2generation:i 3resourceSliceCount:i
resource.k8s.io/v1beta1.ResourceSlice 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1beta1.ResourceSliceSpec
resource.k8s.io/v1beta1.ResourceSliceSpec 1driver:s 2pool:resource.k8s.io/v1beta1.ResourcePool 3nodeName:s 4nodeSelector:v1.NodeSelector 5allNodes:o 6devices[resource.k8s.io/v1beta1.Device 7perDeviceNodeSelection:o! 8sharedCounters[resource.k8s.io/v1beta1.CounterSet 9partitionTypeAttribute:s! 10skipNodeOperations[s
resource.k8s.io/v1beta2.CELDeviceSelector 1expression:s
resource.k8s.io/v1beta2.CapacityRequestPolicy 1default:Q! 3validValues[Q 4validRange:resource.k8s.io/v1beta2.CapacityRequestPolicyRange
resource.k8s.io/v1beta2.CapacityRequestPolicyRange 1min:Q! 2max:Q! 3step:Q!
resource.k8s.io/v1beta2.CapacityRequirements 1requests{Q
resource.k8s.io/v1beta2.Counter 1value:Q 2consumptionPolicy:resource.k8s.io/v1beta2.CapacityRequestPolicy
resource.k8s.io/v1beta2.CounterRequirement 1value:Q! 2valueFrom:resource.k8s.io/v1beta2.CounterValueFrom
resource.k8s.io/v1beta2.CounterSet 1name:s 2counters{resource.k8s.io/v1beta2.Counter
resource.k8s.io/v1beta2.CounterValueFrom 1capacityName:s
resource.k8s.io/v1beta2.Device 1name:s 2attributes{resource.k8s.io/v1beta2.DeviceAttribute 3capacity{resource.k8s.io/v1beta2.DeviceCapacity 4consumesCounters[resource.k8s.io/v1beta2.DeviceCounterConsumption 5nodeName:s! 6nodeSelector:v1.NodeSelector 7allNodes:o! 8taints[resource.k8s.io/v1beta2.DeviceTaint 9bindsToNode:o! 10bindingConditions[s 11bindingFailureConditions[s 12allowMultipleAllocations:o! 14nodeAllocatableResources{resource.k8s.io/v1beta2.NodeAllocatableResource
resource.k8s.io/v1beta2.DeviceAttribute 2int:i! 3bool:o! 4string:s! 5version:s! 6ints[i 7bools[o 8strings[s 9versions[s
resource.k8s.io/v1beta2.DeviceCapacity 1value:Q 2requestPolicy:resource.k8s.io/v1beta2.CapacityRequestPolicy
resource.k8s.io/v1beta2.DeviceClaim 1requests[resource.k8s.io/v1beta2.DeviceRequest 2constraints[resource.k8s.io/v1beta2.DeviceConstraint 3config[resource.k8s.io/v1beta2.DeviceClaimConfiguration
resource.k8s.io/v1beta2.DeviceClaimConfiguration 1requests[s 2:resource.k8s.io/v1beta2.DeviceConfiguration
resource.k8s.io/v1beta2.DeviceClass 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1beta2.DeviceClassSpec
resource.k8s.io/v1beta2.DeviceClassConfiguration 1:resource.k8s.io/v1beta2.DeviceConfiguration
resource.k8s.io/v1beta2.DeviceClassSpec 1selectors[resource.k8s.io/v1beta2.DeviceSelector 2config[resource.k8s.io/v1beta2.DeviceClassConfiguration 4extendedResourceName:s! 5extendedResourceRequest:resource.k8s.io/v1beta2.ExtendedResourceRequest
resource.k8s.io/v1beta2.DeviceConfiguration 1opaque:resource.k8s.io/v1beta2.OpaqueDeviceConfiguration
resource.k8s.io/v1beta2.DeviceConstraint 1requests[s 2matchAttribute:s! 3distinctAttribute:s!
resource.k8s.io/v1beta2.DeviceCounterConsumption 1counterSet:s 2counters{resource.k8s.io/v1beta2.CounterRequirement 3compatibilityGroups[s
resource.k8s.io/v1beta2.DeviceDerivedAttribute 1name:s 2expression:s
resource.k8s.io/v1beta2.DeviceRequest 1name:s 2exactly:resource.k8s.io/v1beta2.ExactDeviceRequest 3firstAvailable[resource.k8s.io/v1beta2.DeviceSubRequest
resource.k8s.io/v1beta2.DeviceSelector 1cel:resource.k8s.io/v1beta2.CELDeviceSelector
resource.k8s.io/v1beta2.DeviceSubRequest 1name:s 2deviceClassName:s 3selectors[resource.k8s.io/v1beta2.DeviceSelector 4allocationMode:s 5count:i 6tolerations[resource.k8s.io/v1beta2.DeviceToleration 7capacity:resource.k8s.io/v1beta2.CapacityRequirements 8derivedAttributes[resource.k8s.io/v1beta2.DeviceDerivedAttribute
resource.k8s.io/v1beta2.DeviceTaint 1key:s 2value:s 3effect:s 4timeAdded:T!
resource.k8s.io/v1beta2.DeviceTaintRule 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1beta2.DeviceTaintRuleSpec 3status:-
resource.k8s.io/v1beta2.DeviceTaintRuleSpec 1deviceSelector:resource.k8s.io/v1beta2.DeviceTaintSelector 2taint:resource.k8s.io/v1beta2.DeviceTaint
resource.k8s.io/v1beta2.DeviceTaintSelector 2driver:s! 3pool:s! 4device:s! 6all:o!
resource.k8s.io/v1beta2.DeviceToleration 1key:s 2operator:s 3value:s 4effect:s 5tolerationSeconds:i!
resource.k8s.io/v1beta2.ExactDeviceRequest 1deviceClassName:s 2selectors[resource.k8s.io/v1beta2.DeviceSelector 3allocationMode:s 4count:i 5adminAccess:o! 6tolerations[resource.k8s.io/v1beta2.DeviceToleration 7capacity:resource.k8s.io/v1beta2.CapacityRequirements 8derivedAttributes[resource.k8s.io/v1beta2.DeviceDerivedAttribute
resource.k8s.io/v1beta2.ExtendedResourceRequest 1capacity:resource.k8s.io/v1beta2.CapacityRequirements
resource.k8s.io/v1beta2.NodeAllocatableMapping 1capacityKey:s! 2capacityMultiplier:Q! 3deviceMultiplier:Q!
resource.k8s.io/v1beta2.NodeAllocatableOverhead 1perPod:Q! 2perContainer:Q!
resource.k8s.io/v1beta2.NodeAllocatableResource 3mapping:resource.k8s.io/v1beta2.NodeAllocatableMapping 4overhead:resource.k8s.io/v1beta2.NodeAllocatableOverhead
resource.k8s.io/v1beta2.OpaqueDeviceConfiguration 1driver:s 2parameters:R
resource.k8s.io/v1beta2.ResourceClaim 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1beta2.ResourceClaimSpec 3status:-
resource.k8s.io/v1beta2.ResourceClaimSpec 1devices:resource.k8s.io/v1beta2.DeviceClaim
resource.k8s.io/v1beta2.ResourceClaimTemplate 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1beta2.ResourceClaimTemplateSpec
resource.k8s.io/v1beta2.ResourceClaimTemplateSpec 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1beta2.ResourceClaimSpec
resource.k8s.io/v1beta2.ResourcePool 1name:s 2generation:i 3resourceSliceCount:i
resource.k8s.io/v1beta2.ResourceSlice 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:resource.k8s.io/v1beta2.ResourceSliceSpec
resource.k8s.io/v1beta2.ResourceSliceSpec 1driver:s 2pool:resource.k8s.io/v1beta2.ResourcePool 3nodeName:s! 4nodeSelector:v1.NodeSelector 5allNodes:o! 6devices[resource.k8s.io/v1beta2.Device 7perDeviceNodeSelection:o! 8sharedCounters[resource.k8s.io/v1beta2.CounterSet 9partitionTypeAttribute:s! 10skipNodeOperations[s
scheduling.k8s.io/v1.PriorityClass 1metadata:meta.k8s.io/v1.ObjectMeta 2value:i 3globalDefault:o 4description:s 5preemptionPolicy:s!
scheduling.k8s.io/v1.WorkloadPodGroupAllDisruptionMode 
scheduling.k8s.io/v1.WorkloadPodGroupBasicSchedulingPolicy 
scheduling.k8s.io/v1.WorkloadPodGroupDisruptionMode 1single:scheduling.k8s.io/v1.WorkloadPodGroupSingleDisruptionMode 2all:scheduling.k8s.io/v1.WorkloadPodGroupAllDisruptionMode
scheduling.k8s.io/v1.WorkloadPodGroupGangSchedulingPolicy 1minCount:i!
scheduling.k8s.io/v1.WorkloadPodGroupResourceClaim 1name:s 2resourceClaimName:s! 3resourceClaimTemplateName:s!
scheduling.k8s.io/v1.WorkloadPodGroupSchedulingConstraints 1topology[scheduling.k8s.io/v1.WorkloadTopologyConstraint
scheduling.k8s.io/v1.WorkloadPodGroupSchedulingPolicy 1basic:scheduling.k8s.io/v1.WorkloadPodGroupBasicSchedulingPolicy 2gang:scheduling.k8s.io/v1.WorkloadPodGroupGangSchedulingPolicy
scheduling.k8s.io/v1.WorkloadPodGroupSingleDisruptionMode 
scheduling.k8s.io/v1.WorkloadTopologyConstraint 1key:s
scheduling.k8s.io/v1alpha1.PriorityClass 1metadata:meta.k8s.io/v1.ObjectMeta 2value:i 3globalDefault:o 4description:s 5preemptionPolicy:s!
scheduling.k8s.io/v1alpha3.AllCompositeDisruptionMode 
scheduling.k8s.io/v1alpha3.AllDisruptionMode 
scheduling.k8s.io/v1alpha3.BasicSchedulingPolicy 
scheduling.k8s.io/v1alpha3.CompositeBasicSchedulingPolicy 
scheduling.k8s.io/v1alpha3.CompositeDisruptionMode 1single:scheduling.k8s.io/v1alpha3.SingleCompositeDisruptionMode 2all:scheduling.k8s.io/v1alpha3.AllCompositeDisruptionMode
scheduling.k8s.io/v1alpha3.CompositeGangSchedulingPolicy 1minGroupCount:i
scheduling.k8s.io/v1alpha3.CompositePodGroup 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:scheduling.k8s.io/v1alpha3.CompositePodGroupSpec 3status:-
scheduling.k8s.io/v1alpha3.CompositePodGroupSchedulingConstraints 1topology[scheduling.k8s.io/v1alpha3.TopologyConstraint
scheduling.k8s.io/v1alpha3.CompositePodGroupSchedulingPolicy 1basic:scheduling.k8s.io/v1alpha3.CompositeBasicSchedulingPolicy 2gang:scheduling.k8s.io/v1alpha3.CompositeGangSchedulingPolicy
scheduling.k8s.io/v1alpha3.CompositePodGroupSpec 1parentCompositePodGroupName:s! 2workloadRef:scheduling.k8s.io/v1alpha3.WorkloadReference 3schedulingPolicy:scheduling.k8s.io/v1alpha3.CompositePodGroupSchedulingPolicy 4schedulingConstraints:scheduling.k8s.io/v1alpha3.CompositePodGroupSchedulingConstraints 5disruptionMode:scheduling.k8s.io/v1alpha3.CompositeDisruptionMode 6priorityClassName:s 7priority:i! 8preemptionPolicy:s!
scheduling.k8s.io/v1alpha3.CompositePodGroupTemplate 1name:s 2schedulingPolicy:scheduling.k8s.io/v1alpha3.CompositePodGroupSchedulingPolicy 3schedulingConstraints:scheduling.k8s.io/v1alpha3.CompositePodGroupSchedulingConstraints 4disruptionMode:scheduling.k8s.io/v1alpha3.CompositeDisruptionMode 5priorityClassName:s 6priority:i! 7preemptionPolicy:s! 8podGroupTemplates[scheduling.k8s.io/v1alpha3.PodGroupTemplate 9compositePodGroupTemplates[scheduling.k8s.io/v1alpha3.CompositePodGroupTemplate
scheduling.k8s.io/v1alpha3.DisruptionMode 1single:scheduling.k8s.io/v1alpha3.SingleDisruptionMode 2all:scheduling.k8s.io/v1alpha3.AllDisruptionMode
scheduling.k8s.io/v1alpha3.GangSchedulingPolicy 1minCount:i
scheduling.k8s.io/v1alpha3.PodGroup 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:scheduling.k8s.io/v1alpha3.PodGroupSpec 3status:-
scheduling.k8s.io/v1alpha3.PodGroupResourceClaim 1name:s 2resourceClaimName:s! 3resourceClaimTemplateName:s!
scheduling.k8s.io/v1alpha3.PodGroupSchedulingConstraints 1topology[scheduling.k8s.io/v1alpha3.TopologyConstraint
scheduling.k8s.io/v1alpha3.PodGroupSchedulingPolicy 1basic:scheduling.k8s.io/v1alpha3.BasicSchedulingPolicy 2gang:scheduling.k8s.io/v1alpha3.GangSchedulingPolicy
scheduling.k8s.io/v1alpha3.PodGroupSpec 1parentCompositePodGroupName:s! 2workloadRef:scheduling.k8s.io/v1alpha3.WorkloadReference 3schedulingPolicy:scheduling.k8s.io/v1alpha3.PodGroupSchedulingPolicy 4schedulingConstraints:scheduling.k8s.io/v1alpha3.PodGroupSchedulingConstraints 5resourceClaims[scheduling.k8s.io/v1alpha3.PodGroupResourceClaim 6disruptionMode:scheduling.k8s.io/v1alpha3.DisruptionMode 7priorityClassName:s 8priority:i! 9preemptionPolicy:s!
scheduling.k8s.io/v1alpha3.PodGroupTemplate 1name:s 2schedulingPolicy:scheduling.k8s.io/v1alpha3.PodGroupSchedulingPolicy 3schedulingConstraints:scheduling.k8s.io/v1alpha3.PodGroupSchedulingConstraints 4resourceClaims[scheduling.k8s.io/v1alpha3.PodGroupResourceClaim 5disruptionMode:scheduling.k8s.io/v1alpha3.DisruptionMode 6priorityClassName:s 7priority:i! 8preemptionPolicy:s!
scheduling.k8s.io/v1alpha3.SingleCompositeDisruptionMode 
scheduling.k8s.io/v1alpha3.SingleDisruptionMode 
scheduling.k8s.io/v1alpha3.TopologyConstraint 1key:s
scheduling.k8s.io/v1alpha3.TypedLocalObjectReference 1apiGroup:s 2kind:s 3name:s
scheduling.k8s.io/v1alpha3.Workload 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:scheduling.k8s.io/v1alpha3.WorkloadSpec
scheduling.k8s.io/v1alpha3.WorkloadPodGroupAllDisruptionMode 
scheduling.k8s.io/v1alpha3.WorkloadPodGroupBasicSchedulingPolicy 
scheduling.k8s.io/v1alpha3.WorkloadPodGroupDisruptionMode 1single:scheduling.k8s.io/v1alpha3.WorkloadPodGroupSingleDisruptionMode 2all:scheduling.k8s.io/v1alpha3.WorkloadPodGroupAllDisruptionMode
scheduling.k8s.io/v1alpha3.WorkloadPodGroupGangSchedulingPolicy 1minCount:i!
scheduling.k8s.io/v1alpha3.WorkloadPodGroupResourceClaim 1name:s 2resourceClaimName:s! 3resourceClaimTemplateName:s!
scheduling.k8s.io/v1alpha3.WorkloadPodGroupSchedulingConstraints 1topology[scheduling.k8s.io/v1alpha3.TopologyConstraint
scheduling.k8s.io/v1alpha3.WorkloadPodGroupSchedulingPolicy 1basic:scheduling.k8s.io/v1alpha3.WorkloadPodGroupBasicSchedulingPolicy 2gang:scheduling.k8s.io/v1alpha3.WorkloadPodGroupGangSchedulingPolicy
scheduling.k8s.io/v1alpha3.WorkloadPodGroupSingleDisruptionMode 
scheduling.k8s.io/v1alpha3.WorkloadReference 1workloadName:s 2templateName:s
scheduling.k8s.io/v1alpha3.WorkloadSpec 1controllerRef:scheduling.k8s.io/v1alpha3.TypedLocalObjectReference 2podGroupTemplates[scheduling.k8s.io/v1alpha3.PodGroupTemplate 3compositePodGroupTemplates[scheduling.k8s.io/v1alpha3.CompositePodGroupTemplate
scheduling.k8s.io/v1beta1.AllCompositeDisruptionMode 
scheduling.k8s.io/v1beta1.AllDisruptionMode 
scheduling.k8s.io/v1beta1.BasicSchedulingPolicy 
scheduling.k8s.io/v1beta1.CompositeBasicSchedulingPolicy 
scheduling.k8s.io/v1beta1.CompositeDisruptionMode 1single:scheduling.k8s.io/v1beta1.SingleCompositeDisruptionMode 2all:scheduling.k8s.io/v1beta1.AllCompositeDisruptionMode
scheduling.k8s.io/v1beta1.CompositeGangSchedulingPolicy 1minGroupCount:i
scheduling.k8s.io/v1beta1.CompositePodGroup 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:scheduling.k8s.io/v1beta1.CompositePodGroupSpec 3status:-
scheduling.k8s.io/v1beta1.CompositePodGroupSchedulingConstraints 1topology[scheduling.k8s.io/v1beta1.TopologyConstraint
scheduling.k8s.io/v1beta1.CompositePodGroupSchedulingPolicy 1basic:scheduling.k8s.io/v1beta1.CompositeBasicSchedulingPolicy 2gang:scheduling.k8s.io/v1beta1.CompositeGangSchedulingPolicy
scheduling.k8s.io/v1beta1.CompositePodGroupSpec 1parentCompositePodGroupName:s! 2workloadRef:scheduling.k8s.io/v1beta1.WorkloadReference 3schedulingPolicy:scheduling.k8s.io/v1beta1.CompositePodGroupSchedulingPolicy 4schedulingConstraints:scheduling.k8s.io/v1beta1.CompositePodGroupSchedulingConstraints 5disruptionMode:scheduling.k8s.io/v1beta1.CompositeDisruptionMode 6priorityClassName:s 7priority:i! 8preemptionPolicy:s!
scheduling.k8s.io/v1beta1.CompositePodGroupTemplate 1name:s 2schedulingPolicy:scheduling.k8s.io/v1beta1.CompositePodGroupSchedulingPolicy 3schedulingConstraints:scheduling.k8s.io/v1beta1.CompositePodGroupSchedulingConstraints 4disruptionMode:scheduling.k8s.io/v1beta1.CompositeDisruptionMode 5priorityClassName:s 6priority:i! 7preemptionPolicy:s! 8podGroupTemplates[scheduling.k8s.io/v1beta1.PodGroupTemplate 9compositePodGroupTemplates[scheduling.k8s.io/v1beta1.CompositePodGroupTemplate
scheduling.k8s.io/v1beta1.DisruptionMode 1single:scheduling.k8s.io/v1beta1.SingleDisruptionMode 2all:scheduling.k8s.io/v1beta1.AllDisruptionMode
scheduling.k8s.io/v1beta1.GangSchedulingPolicy 1minCount:i
scheduling.k8s.io/v1beta1.PodGroup 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:scheduling.k8s.io/v1beta1.PodGroupSpec 3status:-
scheduling.k8s.io/v1beta1.PodGroupResourceClaim 1name:s 2resourceClaimName:s! 3resourceClaimTemplateName:s!
scheduling.k8s.io/v1beta1.PodGroupSchedulingConstraints 1topology[scheduling.k8s.io/v1beta1.TopologyConstraint
scheduling.k8s.io/v1beta1.PodGroupSchedulingPolicy 1basic:scheduling.k8s.io/v1beta1.BasicSchedulingPolicy 2gang:scheduling.k8s.io/v1beta1.GangSchedulingPolicy
scheduling.k8s.io/v1beta1.PodGroupSpec 1parentCompositePodGroupName:s! 2workloadRef:scheduling.k8s.io/v1beta1.WorkloadReference 3schedulingPolicy:scheduling.k8s.io/v1beta1.PodGroupSchedulingPolicy 4schedulingConstraints:scheduling.k8s.io/v1beta1.PodGroupSchedulingConstraints 5resourceClaims[scheduling.k8s.io/v1beta1.PodGroupResourceClaim 6disruptionMode:scheduling.k8s.io/v1beta1.DisruptionMode 7priorityClassName:s 8priority:i! 9preemptionPolicy:s!
scheduling.k8s.io/v1beta1.PodGroupTemplate 1name:s 2schedulingPolicy:scheduling.k8s.io/v1beta1.PodGroupSchedulingPolicy 3schedulingConstraints:scheduling.k8s.io/v1beta1.PodGroupSchedulingConstraints 4resourceClaims[scheduling.k8s.io/v1beta1.PodGroupResourceClaim 5disruptionMode:scheduling.k8s.io/v1beta1.DisruptionMode 6priorityClassName:s 7priority:i! 8preemptionPolicy:s!
scheduling.k8s.io/v1beta1.PriorityClass 1metadata:meta.k8s.io/v1.ObjectMeta 2value:i 3globalDefault:o 4description:s 5preemptionPolicy:s!
scheduling.k8s.io/v1beta1.SingleCompositeDisruptionMode 
scheduling.k8s.io/v1beta1.SingleDisruptionMode 
scheduling.k8s.io/v1beta1.TopologyConstraint 1key:s
scheduling.k8s.io/v1beta1.TypedLocalObjectReference 1apiGroup:s 2kind:s 3name:s
scheduling.k8s.io/v1beta1.Workload 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:scheduling.k8s.io/v1beta1.WorkloadSpec
scheduling.k8s.io/v1beta1.WorkloadReference 1workloadName:s 2templateName:s
scheduling.k8s.io/v1beta1.WorkloadSpec 1controllerRef:scheduling.k8s.io/v1beta1.TypedLocalObjectReference 2podGroupTemplates[scheduling.k8s.io/v1beta1.PodGroupTemplate 3compositePodGroupTemplates[scheduling.k8s.io/v1beta1.CompositePodGroupTemplate
storage.k8s.io/v1.CSIDriver 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:storage.k8s.io/v1.CSIDriverSpec
storage.k8s.io/v1.CSIDriverSpec 1attachRequired:o! 2podInfoOnMount:o! 3volumeLifecycleModes[s 4storageCapacity:o! 5fsGroupPolicy:s! 6tokenRequests[storage.k8s.io/v1.TokenRequest 7requiresRepublish:o! 8seLinuxMount:o! 9nodeAllocatableUpdatePeriodSeconds:i! 10serviceAccountTokenInSecrets:o! 11preventPodSchedulingIfMissing:o!
storage.k8s.io/v1.CSINode 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:storage.k8s.io/v1.CSINodeSpec 3status:-
storage.k8s.io/v1.CSINodeDriver 1name:s 2nodeID:s 3topologyKeys[s 4allocatable:storage.k8s.io/v1.VolumeNodeResources
storage.k8s.io/v1.CSINodeDriverRegistration 1name:s 2nodeID:s
storage.k8s.io/v1.CSINodeSpec 1drivers[storage.k8s.io/v1.CSINodeDriver 2driverRegistrations[storage.k8s.io/v1.CSINodeDriverRegistration
storage.k8s.io/v1.CSIStorageCapacity 1metadata:meta.k8s.io/v1.ObjectMeta 2nodeTopology:meta.k8s.io/v1.LabelSelector 3storageClassName:s 4capacity:Q! 5maximumVolumeSize:Q!
storage.k8s.io/v1.StorageClass 1metadata:meta.k8s.io/v1.ObjectMeta 2provisioner:s 3parameters{s 4reclaimPolicy:s! 5mountOptions[s 6allowVolumeExpansion:o! 7volumeBindingMode:s! 8allowedTopologies[v1.TopologySelectorTerm
storage.k8s.io/v1.TokenRequest 1audience:s 2expirationSeconds:i!
storage.k8s.io/v1.VolumeAttachment 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:storage.k8s.io/v1.VolumeAttachmentSpec 3status:-
storage.k8s.io/v1.VolumeAttachmentSource 1persistentVolumeName:s! 2inlineVolumeSpec:v1.PersistentVolumeSpec
storage.k8s.io/v1.VolumeAttachmentSpec 1attacher:s 2source:storage.k8s.io/v1.VolumeAttachmentSource 3nodeName:s
storage.k8s.io/v1.VolumeAttributesClass 1metadata:meta.k8s.io/v1.ObjectMeta 2driverName:s 3parameters{s
storage.k8s.io/v1.VolumeNodeResources 1count:i!
storage.k8s.io/v1alpha1.CSIStorageCapacity 1metadata:meta.k8s.io/v1.ObjectMeta 2nodeTopology:meta.k8s.io/v1.LabelSelector 3storageClassName:s 4capacity:Q! 5maximumVolumeSize:Q!
storage.k8s.io/v1alpha1.VolumeAttachment 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:storage.k8s.io/v1alpha1.VolumeAttachmentSpec 3status:-
storage.k8s.io/v1alpha1.VolumeAttachmentSource 1persistentVolumeName:s! 2inlineVolumeSpec:v1.PersistentVolumeSpec
storage.k8s.io/v1alpha1.VolumeAttachmentSpec 1attacher:s 2source:storage.k8s.io/v1alpha1.VolumeAttachmentSource 3nodeName:s
storage.k8s.io/v1alpha1.VolumeAttributesClass 1metadata:meta.k8s.io/v1.ObjectMeta 2driverName:s 3parameters{s
storage.k8s.io/v1beta1.CSIDriver 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:storage.k8s.io/v1beta1.CSIDriverSpec
storage.k8s.io/v1beta1.CSIDriverSpec 1attachRequired:o! 2podInfoOnMount:o! 3volumeLifecycleModes[s 4storageCapacity:o! 5fsGroupPolicy:s! 6tokenRequests[storage.k8s.io/v1beta1.TokenRequest 7requiresRepublish:o! 8seLinuxMount:o! 9nodeAllocatableUpdatePeriodSeconds:i! 10serviceAccountTokenInSecrets:o! 11preventPodSchedulingIfMissing:o!
storage.k8s.io/v1beta1.CSINode 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:storage.k8s.io/v1beta1.CSINodeSpec 3status:-
storage.k8s.io/v1beta1.CSINodeDriver 1name:s 2nodeID:s 3topologyKeys[s 4allocatable:storage.k8s.io/v1beta1.VolumeNodeResources
storage.k8s.io/v1beta1.CSINodeDriverRegistration 1name:s 2nodeID:s
storage.k8s.io/v1beta1.CSINodeSpec 1drivers[storage.k8s.io/v1beta1.CSINodeDriver 2driverRegistrations[storage.k8s.io/v1beta1.CSINodeDriverRegistration
storage.k8s.io/v1beta1.CSIStorageCapacity 1metadata:meta.k8s.io/v1.ObjectMeta 2nodeTopology:meta.k8s.io/v1.LabelSelector 3storageClassName:s 4capacity:Q! 5maximumVolumeSize:Q!
storage.k8s.io/v1beta1.StorageClass 1metadata:meta.k8s.io/v1.ObjectMeta 2provisioner:s 3parameters{s 4reclaimPolicy:s! 5mountOptions[s 6allowVolumeExpansion:o! 7volumeBindingMode:s! 8allowedTopologies[v1.TopologySelectorTerm
storage.k8s.io/v1beta1.TokenRequest 1audience:s 2expirationSeconds:i!
storage.k8s.io/v1beta1.VolumeAttachment 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:storage.k8s.io/v1beta1.VolumeAttachmentSpec 3status:-
storage.k8s.io/v1beta1.VolumeAttachmentSource 1persistentVolumeName:s! 2inlineVolumeSpec:v1.PersistentVolumeSpec
storage.k8s.io/v1beta1.VolumeAttachmentSpec 1attacher:s 2source:storage.k8s.io/v1beta1.VolumeAttachmentSource 3nodeName:s
storage.k8s.io/v1beta1.VolumeAttributesClass 1metadata:meta.k8s.io/v1.ObjectMeta 2driverName:s 3parameters{s
storage.k8s.io/v1beta1.VolumeNodeResources 1count:i!
storagemigration.k8s.io/v1.StorageVersionMigration 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:storagemigration.k8s.io/v1.StorageVersionMigrationSpec 3status:-
storagemigration.k8s.io/v1.StorageVersionMigrationSpec 1resource:meta.k8s.io/v1.GroupResource
storagemigration.k8s.io/v1alpha1.GroupVersionResource 1group:s 2version:s 3resource:s
storagemigration.k8s.io/v1alpha1.StorageVersionMigration 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:storagemigration.k8s.io/v1alpha1.StorageVersionMigrationSpec 3status:-
storagemigration.k8s.io/v1alpha1.StorageVersionMigrationSpec 1resource:storagemigration.k8s.io/v1alpha1.GroupVersionResource 2continueToken:s
storagemigration.k8s.io/v1beta1.StorageVersionMigration 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:storagemigration.k8s.io/v1beta1.StorageVersionMigrationSpec 3status:-
storagemigration.k8s.io/v1beta1.StorageVersionMigrationSpec 1resource:meta.k8s.io/v1.GroupResource
v1.AWSElasticBlockStoreVolumeSource 1volumeID:s 2fsType:s 3partition:i 4readOnly:o
v1.Affinity 1nodeAffinity:v1.NodeAffinity 2podAffinity:v1.PodAffinity 3podAntiAffinity:v1.PodAntiAffinity
v1.AppArmorProfile 1type:s 2localhostProfile:s!
v1.AzureDiskVolumeSource 1diskName:s 2diskURI:s 3cachingMode:s! 4fsType:s! 5readOnly:o! 6kind:s!
v1.AzureFilePersistentVolumeSource 1secretName:s 2shareName:s 3readOnly:o 4secretNamespace:s!
v1.AzureFileVolumeSource 1secretName:s 2shareName:s 3readOnly:o
v1.Binding 1metadata:meta.k8s.io/v1.ObjectMeta 2target:v1.ObjectReference
v1.CSIPersistentVolumeSource 1driver:s 2volumeHandle:s 3readOnly:o 4fsType:s 5volumeAttributes{s 6controllerPublishSecretRef:v1.SecretReference 7nodeStageSecretRef:v1.SecretReference 8nodePublishSecretRef:v1.SecretReference 9controllerExpandSecretRef:v1.SecretReference 10nodeExpandSecretRef:v1.SecretReference
v1.CSIVolumeSource 1driver:s 2readOnly:o! 3fsType:s! 4volumeAttributes{s 5nodePublishSecretRef:v1.LocalObjectReference
v1.Capabilities 1add[s 2drop[s
v1.CephFSPersistentVolumeSource 1monitors[s 2path:s 3user:s 4secretFile:s 5secretRef:v1.SecretReference 6readOnly:o
v1.CephFSVolumeSource 1monitors[s 2path:s 3user:s 4secretFile:s 5secretRef:v1.LocalObjectReference 6readOnly:o
v1.CgroupOptions 1mountMode:s!
v1.CinderPersistentVolumeSource 1volumeID:s 2fsType:s 3readOnly:o 4secretRef:v1.SecretReference
v1.CinderVolumeSource 1volumeID:s 2fsType:s 3readOnly:o 4secretRef:v1.LocalObjectReference
v1.ClaimSource 1resourceClaimName:s! 2resourceClaimTemplateName:s!
v1.ClientIPConfig 1timeoutSeconds:i!
v1.ClusterTrustBundleProjection 1name:s! 2signerName:s! 3labelSelector:meta.k8s.io/v1.LabelSelector 4path:s 5optional:o! 6user:i!
v1.ComponentCondition 1type:s 2status:s 3message:s 4error:s
v1.ComponentStatus 1metadata:meta.k8s.io/v1.ObjectMeta 2conditions[v1.ComponentCondition
v1.ConfigMap 1metadata:meta.k8s.io/v1.ObjectMeta 2data{s 3binaryData{b 4immutable:o!
v1.ConfigMapEnvSource 1:v1.LocalObjectReference 2optional:o!
v1.ConfigMapKeySelector 1:v1.LocalObjectReference 2key:s 3optional:o!
v1.ConfigMapNodeConfigSource 1namespace:s 2name:s 3uid:s 4resourceVersion:s 5kubeletConfigKey:s
v1.ConfigMapProjection 1:v1.LocalObjectReference 2items[v1.KeyToPath 4optional:o!
v1.ConfigMapVolumeSource 1:v1.LocalObjectReference 2items[v1.KeyToPath 3defaultMode:i! 4optional:o! 5defaultUser:i!
v1.Container 1name:s 2image:s 3command[s 4args[s 5workingDir:s 6ports[v1.ContainerPort 7env[v1.EnvVar 8resources:v1.ResourceRequirements 9volumeMounts[v1.VolumeMount 10livenessProbe:v1.Probe 11readinessProbe:v1.Probe 12lifecycle:v1.Lifecycle 13terminationMessagePath:s 14imagePullPolicy:s 15securityContext:v1.SecurityContext 16stdin:o 17stdinOnce:o 18tty:o 19envFrom[v1.EnvFromSource 20terminationMessagePolicy:s 21volumeDevices[v1.VolumeDevice 22startupProbe:v1.Probe 23resizePolicy[v1.ContainerResizePolicy 24restartPolicy:s! 25restartPolicyRules[v1.ContainerRestartRule 26hostCgroupNamespace:o!
v1.ContainerPort 1name:s 2hostPort:i 3containerPort:i 4protocol:s 5hostIP:s
v1.ContainerResizePolicy 1resourceName:s 2restartPolicy:s
v1.ContainerRestartRule 1action:s 2exitCodes:v1.ContainerRestartRuleOnExitCodes
v1.ContainerRestartRuleOnExitCodes 1operator:s 2values[i
v1.DownwardAPIProjection 1items[v1.DownwardAPIVolumeFile
v1.DownwardAPIVolumeFile 1path:s 2fieldRef:v1.ObjectFieldSelector 3resourceFieldRef:v1.ResourceFieldSelector 4mode:i! 5user:i!
v1.DownwardAPIVolumeSource 1items[v1.DownwardAPIVolumeFile 2defaultMode:i! 3defaultUser:i!
v1.EmptyDirVolumeSource 1medium:s 2sizeLimit:Q! 3mode:i!
v1.EndpointAddress 1ip:s 2targetRef:v1.ObjectReference 3hostname:s 4nodeName:s!
v1.EndpointPort 1name:s 2port:i 3protocol:s 4appProtocol:s!
v1.EndpointSubset 1addresses[v1.EndpointAddress 2notReadyAddresses[v1.EndpointAddress 3ports[v1.EndpointPort
v1.Endpoints 1metadata:meta.k8s.io/v1.ObjectMeta 2subsets[v1.EndpointSubset
v1.EnvFromSource 1prefix:s 2configMapRef:v1.ConfigMapEnvSource 3secretRef:v1.SecretEnvSource
v1.EnvVar 1name:s 2value:s 3valueFrom:v1.EnvVarSource
v1.EnvVarSource 1fieldRef:v1.ObjectFieldSelector 2resourceFieldRef:v1.ResourceFieldSelector 3configMapKeyRef:v1.ConfigMapKeySelector 4secretKeyRef:v1.SecretKeySelector 5fileKeyRef:v1.FileKeySelector
v1.EphemeralContainer 1:v1.EphemeralContainerCommon 2targetContainerName:s
v1.EphemeralContainerCommon 1name:s 2image:s 3command[s 4args[s 5workingDir:s 6ports[v1.ContainerPort 7env[v1.EnvVar 8resources:v1.ResourceRequirements 9volumeMounts[v1.VolumeMount 10livenessProbe:v1.Probe 11readinessProbe:v1.Probe 12lifecycle:v1.Lifecycle 13terminationMessagePath:s 14imagePullPolicy:s 15securityContext:v1.SecurityContext 16stdin:o 17stdinOnce:o 18tty:o 19envFrom[v1.EnvFromSource 20terminationMessagePolicy:s 21volumeDevices[v1.VolumeDevice 22startupProbe:v1.Probe 23resizePolicy[v1.ContainerResizePolicy 24restartPolicy:s! 25restartPolicyRules[v1.ContainerRestartRule 26hostCgroupNamespace:o!
v1.EphemeralContainers 1metadata:meta.k8s.io/v1.ObjectMeta 2ephemeralContainers[v1.EphemeralContainer
v1.EphemeralVolumeSource 1volumeClaimTemplate:v1.PersistentVolumeClaimTemplate 2readOnly:o
v1.Event 1metadata:meta.k8s.io/v1.ObjectMeta 2involvedObject:v1.ObjectReference 3reason:s 4message:s 5source:v1.EventSource 6firstTimestamp:T 7lastTimestamp:T 8count:i 9type:s 10eventTime:M 11series:v1.EventSeries 12action:s 13related:v1.ObjectReference 14reportingComponent:s 15reportingInstance:s
v1.EventSeries 1count:i 2lastObservedTime:M
v1.EventSource 1component:s 2host:s
v1.EvictionResponder 1name:s 2priority:i!
v1.ExecAction 1command[s
v1.FCVolumeSource 1targetWWNs[s 2lun:i! 3fsType:s 4readOnly:o 5wwids[s
v1.FileKeySelector 1volumeName:s 2path:s 3key:s 4optional:o!
v1.FlexPersistentVolumeSource 1driver:s 2fsType:s 3secretRef:v1.SecretReference 4readOnly:o 5options{s
v1.FlexVolumeSource 1driver:s 2fsType:s 3secretRef:v1.LocalObjectReference 4readOnly:o 5options{s
v1.FlockerVolumeSource 1datasetName:s 2datasetUUID:s
v1.GCEPersistentDiskVolumeSource 1pdName:s 2fsType:s 3partition:i 4readOnly:o
v1.GRPCAction 1port:i 2service:s! 3mode:s!
v1.GitRepoVolumeSource 1repository:s 2revision:s 3directory:s
v1.GlusterfsPersistentVolumeSource 1endpoints:s 2path:s 3readOnly:o 4endpointsNamespace:s!
v1.GlusterfsVolumeSource 1endpoints:s 2path:s 3readOnly:o
v1.HTTPGetAction 1path:s 2port:N 3host:s 4scheme:s 5httpHeaders[v1.HTTPHeader 6protocol:s!
v1.HTTPHeader 1name:s 2value:s
v1.Handler 1exec:v1.ExecAction 2httpGet:v1.HTTPGetAction 3tcpSocket:v1.TCPSocketAction
v1.HostAlias 1ip:s 2hostnames[s
v1.HostPathVolumeSource 1path:s 2type:s!
v1.ISCSIPersistentVolumeSource 1targetPortal:s 2iqn:s 3lun:i 4iscsiInterface:s 5fsType:s 6readOnly:o 7portals[s 8chapAuthDiscovery:o 10secretRef:v1.SecretReference 11chapAuthSession:o 12initiatorName:s!
v1.ISCSIVolumeSource 1targetPortal:s 2iqn:s 3lun:i 4iscsiInterface:s 5fsType:s 6readOnly:o 7portals[s 8chapAuthDiscovery:o 10secretRef:v1.LocalObjectReference 11chapAuthSession:o 12initiatorName:s!
v1.ImageVolumeSource 1reference:s 2pullPolicy:s
v1.KeyToPath 1key:s 2path:s 3mode:i! 4user:i!
v1.Lifecycle 1postStart:v1.LifecycleHandler 2preStop:v1.LifecycleHandler 3stopSignal:s!
v1.LifecycleHandler 1exec:v1.ExecAction 2httpGet:v1.HTTPGetAction 3tcpSocket:v1.TCPSocketAction 4sleep:v1.SleepAction
v1.LimitRange 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:v1.LimitRangeSpec
v1.LimitRangeItem 1type:s 2max{Q 3min{Q 4default{Q 5defaultRequest{Q 6maxLimitRequestRatio{Q
v1.LimitRangeSpec 1limits[v1.LimitRangeItem
v1.LocalObjectReference 1name:s
v1.LocalVolumeSource 1path:s 2fsType:s!
v1.NFSVolumeSource 1server:s 2path:s 3readOnly:o
v1.Namespace 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:v1.NamespaceSpec 3status:-
v1.NamespaceSpec 1finalizers[s
v1.Node 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:v1.NodeSpec 3status:-
v1.NodeAffinity 1requiredDuringSchedulingIgnoredDuringExecution:v1.NodeSelector 2preferredDuringSchedulingIgnoredDuringExecution[v1.PreferredSchedulingTerm
v1.NodeConfigSource 2configMap:v1.ConfigMapNodeConfigSource
v1.NodePodPreemptionPolicy 1disableResizePreemption[s
v1.NodeSelector 1nodeSelectorTerms[v1.NodeSelectorTerm
v1.NodeSelectorRequirement 1key:s 2operator:s 3values[s
v1.NodeSelectorTerm 1matchExpressions[v1.NodeSelectorRequirement 2matchFields[v1.NodeSelectorRequirement
v1.NodeSpec 1podCIDR:s 2externalID:s 3providerID:s 4unschedulable:o 5taints[v1.Taint 6configSource:v1.NodeConfigSource 7podCIDRs[s 8podPreemptionPolicy:v1.NodePodPreemptionPolicy
v1.ObjectFieldSelector 1apiVersion:s 2fieldPath:s
v1.ObjectReference 1kind:s 2namespace:s 3name:s 4uid:s 5apiVersion:s 6resourceVersion:s 7fieldPath:s
v1.PersistentVolume 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:v1.PersistentVolumeSpec 3status:-
v1.PersistentVolumeClaim 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:v1.PersistentVolumeClaimSpec 3status:-
v1.PersistentVolumeClaimSpec 1accessModes[s 2resources:v1.VolumeResourceRequirements 3volumeName:s 4selector:meta.k8s.io/v1.LabelSelector 5storageClassName:s! 6volumeMode:s! 7dataSource:v1.TypedLocalObjectReference 8dataSourceRef:v1.TypedObjectReference 9volumeAttributesClassName:s!
v1.PersistentVolumeClaimTemplate 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:v1.PersistentVolumeClaimSpec
v1.PersistentVolumeClaimVolumeSource 1claimName:s 2readOnly:o
v1.PersistentVolumeSource 1gcePersistentDisk:v1.GCEPersistentDiskVolumeSource 2awsElasticBlockStore:v1.AWSElasticBlockStoreVolumeSource 3hostPath:v1.HostPathVolumeSource 4glusterfs:v1.GlusterfsPersistentVolumeSource 5nfs:v1.NFSVolumeSource 6rbd:v1.RBDPersistentVolumeSource 7iscsi:v1.ISCSIPersistentVolumeSource 8cinder:v1.CinderPersistentVolumeSource 9cephfs:v1.CephFSPersistentVolumeSource 10fc:v1.FCVolumeSource 11flocker:v1.FlockerVolumeSource 12flexVolume:v1.FlexPersistentVolumeSource 13azureFile:v1.AzureFilePersistentVolumeSource 14vsphereVolume:v1.VsphereVirtualDiskVolumeSource 15quobyte:v1.QuobyteVolumeSource 16azureDisk:v1.AzureDiskVolumeSource 17photonPersistentDisk:v1.PhotonPersistentDiskVolumeSource 18portworxVolume:v1.PortworxVolumeSource 19scaleIO:v1.ScaleIOPersistentVolumeSource 20local:v1.LocalVolumeSource 21storageos:v1.StorageOSPersistentVolumeSource 22csi:v1.CSIPersistentVolumeSource
v1.PersistentVolumeSpec 1capacity{Q 2:v1.PersistentVolumeSource 3accessModes[s 4claimRef:v1.ObjectReference 5persistentVolumeReclaimPolicy:s 6storageClassName:s 7mountOptions[s 8volumeMode:s! 9nodeAffinity:v1.VolumeNodeAffinity 10volumeAttributesClassName:s!
v1.PhotonPersistentDiskVolumeSource 1pdID:s 2fsType:s
v1.Pod 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:v1.PodSpec 3status:-
v1.PodAffinity 1requiredDuringSchedulingIgnoredDuringExecution[v1.PodAffinityTerm 2preferredDuringSchedulingIgnoredDuringExecution[v1.WeightedPodAffinityTerm
v1.PodAffinityTerm 1labelSelector:meta.k8s.io/v1.LabelSelector 2namespaces[s 3topologyKey:s 4namespaceSelector:meta.k8s.io/v1.LabelSelector 5matchLabelKeys[s 6mismatchLabelKeys[s
v1.PodAntiAffinity 1requiredDuringSchedulingIgnoredDuringExecution[v1.PodAffinityTerm 2preferredDuringSchedulingIgnoredDuringExecution[v1.WeightedPodAffinityTerm
v1.PodCertificateProjection 1signerName:s 2keyType:s 3maxExpirationSeconds:i! 4credentialBundlePath:s 5keyPath:s 6certificateChainPath:s 7userAnnotations{s 8user:i!
v1.PodDNSConfig 1nameservers[s 2searches[s 3options[v1.PodDNSConfigOption
v1.PodDNSConfigOption 1name:s 2value:s!
v1.PodOS 1name:s
v1.PodReadinessGate 1conditionType:s
v1.PodResourceClaim 1name:s 2source:v1.ClaimSource 3resourceClaimName:s! 4resourceClaimTemplateName:s!
v1.PodSchedulingGate 1name:s
v1.PodSchedulingGroup 1podGroupName:s!
v1.PodSecurityContext 1seLinuxOptions:v1.SELinuxOptions 2runAsUser:i! 3runAsNonRoot:o! 4supplementalGroups[i 5fsGroup:i! 6runAsGroup:i! 7sysctls[v1.Sysctl 8windowsOptions:v1.WindowsSecurityContextOptions 9fsGroupChangePolicy:s! 10seccompProfile:v1.SeccompProfile 11appArmorProfile:v1.AppArmorProfile 12supplementalGroupsPolicy:s! 13seLinuxChangePolicy:s!
v1.PodSpec 1volumes[v1.Volume 2containers[v1.Container 3restartPolicy:s 4terminationGracePeriodSeconds:i! 5activeDeadlineSeconds:i! 6dnsPolicy:s 7nodeSelector{s 8serviceAccountName:s 9serviceAccount:s 10nodeName:s 11hostNetwork:o 12hostPID:o 13hostIPC:o 14securityContext:v1.PodSecurityContext 15imagePullSecrets[v1.LocalObjectReference 16hostname:s 17subdomain:s 18affinity:v1.Affinity 19schedulerName:s 20initContainers[v1.Container 21automountServiceAccountToken:o! 22tolerations[v1.Toleration 23hostAliases[v1.HostAlias 24priorityClassName:s 25priority:i! 26dnsConfig:v1.PodDNSConfig 27shareProcessNamespace:o! 28readinessGates[v1.PodReadinessGate 29runtimeClassName:s! 30enableServiceLinks:o! 31preemptionPolicy:s! 32overhead{Q 33topologySpreadConstraints[v1.TopologySpreadConstraint 34ephemeralContainers[v1.EphemeralContainer 35setHostnameAsFQDN:o! 36os:v1.PodOS 37hostUsers:o! 38schedulingGates[v1.PodSchedulingGate 39resourceClaims[v1.PodResourceClaim 40resources:v1.ResourceRequirements 41hostnameOverride:s! 43schedulingGroup:v1.PodSchedulingGroup 44evictionResponders[v1.EvictionResponder 45podNetwork:s!
v1.PodStatusResult 1metadata:meta.k8s.io/v1.ObjectMeta 2status:-
v1.PodTemplate 1metadata:meta.k8s.io/v1.ObjectMeta 2template:v1.PodTemplateSpec
v1.PodTemplateSpec 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:v1.PodSpec
v1.PortworxVolumeSource 1volumeID:s 2fsType:s 3readOnly:o
v1.PreferredSchedulingTerm 1weight:i 2preference:v1.NodeSelectorTerm
v1.Probe 1:v1.ProbeHandler 2initialDelaySeconds:i 3timeoutSeconds:i 4periodSeconds:i 5successThreshold:i 6failureThreshold:i 7terminationGracePeriodSeconds:i!
v1.ProbeHandler 1exec:v1.ExecAction 2httpGet:v1.HTTPGetAction 3tcpSocket:v1.TCPSocketAction 4grpc:v1.GRPCAction
v1.ProjectedVolumeSource 1sources[v1.VolumeProjection 2defaultMode:i! 3defaultUser:i!
v1.QuobyteVolumeSource 1registry:s 2volume:s 3readOnly:o 4user:s 5group:s 6tenant:s
v1.RBDPersistentVolumeSource 1monitors[s 2image:s 3fsType:s 4pool:s 5user:s 6keyring:s 7secretRef:v1.SecretReference 8readOnly:o
v1.RBDVolumeSource 1monitors[s 2image:s 3fsType:s 4pool:s 5user:s 6keyring:s 7secretRef:v1.LocalObjectReference 8readOnly:o
v1.RangeAllocation 1metadata:meta.k8s.io/v1.ObjectMeta 2range:s 3data:b
v1.ReplicationController 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:v1.ReplicationControllerSpec 3status:-
v1.ReplicationControllerSpec 1replicas:i! 2selector{s 3template:v1.PodTemplateSpec 4minReadySeconds:i
v1.ResourceClaim 1name:s 2request:s
v1.ResourceFieldSelector 1containerName:s 2resource:s 3divisor:Q
v1.ResourceQuota 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:v1.ResourceQuotaSpec 3status:-
v1.ResourceQuotaSpec 1hard{Q 2scopes[s 3scopeSelector:v1.ScopeSelector
v1.ResourceRequirements 1limits{Q 2requests{Q 3claims[v1.ResourceClaim
v1.SELinuxOptions 1user:s 2role:s 3type:s 4level:s
v1.ScaleIOPersistentVolumeSource 1gateway:s 2system:s 3secretRef:v1.SecretReference 4sslEnabled:o 5protectionDomain:s 6storagePool:s 7storageMode:s 8volumeName:s 9fsType:s 10readOnly:o
v1.ScaleIOVolumeSource 1gateway:s 2system:s 3secretRef:v1.LocalObjectReference 4sslEnabled:o 5protectionDomain:s 6storagePool:s 7storageMode:s 8volumeName:s 9fsType:s 10readOnly:o
v1.ScopeSelector 1matchExpressions[v1.ScopedResourceSelectorRequirement
v1.ScopedResourceSelectorRequirement 1scopeName:s 2operator:s 3values[s
v1.SeccompProfile 1type:s 2localhostProfile:s! 3oci:v1.SecurityProfileOCI
v1.Secret 1metadata:meta.k8s.io/v1.ObjectMeta 2data{b 3type:s 4stringData{s 5immutable:o!
v1.SecretEnvSource 1:v1.LocalObjectReference 2optional:o!
v1.SecretKeySelector 1:v1.LocalObjectReference 2key:s 3optional:o!
v1.SecretProjection 1:v1.LocalObjectReference 2items[v1.KeyToPath 4optional:o!
v1.SecretReference 1name:s 2namespace:s
v1.SecretVolumeSource 1secretName:s 2items[v1.KeyToPath 3defaultMode:i! 4optional:o! 5defaultUser:i!
v1.SecurityContext 1capabilities:v1.Capabilities 2privileged:o! 3seLinuxOptions:v1.SELinuxOptions 4runAsUser:i! 5runAsNonRoot:o! 6readOnlyRootFilesystem:o! 7allowPrivilegeEscalation:o! 8runAsGroup:i! 9procMount:s! 10windowsOptions:v1.WindowsSecurityContextOptions 11seccompProfile:v1.SeccompProfile 12appArmorProfile:v1.AppArmorProfile 13cgroupOptions:v1.CgroupOptions
v1.SecurityProfileOCI 1ref:s 2baseProfile:v1.SecurityProfileOCIBase
v1.SecurityProfileOCIBase 1type:s 2localhostProfile:s!
v1.Service 1metadata:meta.k8s.io/v1.ObjectMeta 2spec:v1.ServiceSpec 3status:-
v1.ServiceAccount 1metadata:meta.k8s.io/v1.ObjectMeta 2secrets[v1.ObjectReference 3imagePullSecrets[v1.LocalObjectReference 4automountServiceAccountToken:o!
v1.ServiceAccountTokenProjection 1audience:s 2expirationSeconds:i! 3path:s 4user:i!
v1.ServicePort 1name:s 2protocol:s 3port:i 4targetPort:N 5nodePort:i 6appProtocol:s!
v1.ServiceSpec 1ports[v1.ServicePort 2selector{s 3clusterIP:s 4type:s 5externalIPs[s 7sessionAffinity:s 8loadBalancerIP:s 9loadBalancerSourceRanges[s 10externalName:s 11externalTrafficPolicy:s 12healthCheckNodePort:i 13publishNotReadyAddresses:o 14sessionAffinityConfig:v1.SessionAffinityConfig 16topologyKeys[s 17ipFamilyPolicy:s! 18clusterIPs[s 19ipFamilies[s 20allocateLoadBalancerNodePorts:o! 21loadBalancerClass:s! 22internalTrafficPolicy:s! 23trafficDistribution:s!
v1.SessionAffinityConfig 1clientIP:v1.ClientIPConfig
v1.SleepAction 1seconds:i
v1.StorageOSPersistentVolumeSource 1volumeName:s 2volumeNamespace:s 3fsType:s 4readOnly:o 5secretRef:v1.ObjectReference
v1.StorageOSVolumeSource 1volumeName:s 2volumeNamespace:s 3fsType:s 4readOnly:o 5secretRef:v1.LocalObjectReference
v1.Sysctl 1name:s 2value:s
v1.TCPSocketAction 1port:N 2host:s
v1.Taint 1key:s 2value:s 3effect:s 4timeAdded:T!
v1.Toleration 1key:s 2operator:s 3value:s 4effect:s 5tolerationSeconds:i!
v1.TopologySelectorLabelRequirement 1key:s 2values[s
v1.TopologySelectorTerm 1matchLabelExpressions[v1.TopologySelectorLabelRequirement
v1.TopologySpreadConstraint 1maxSkew:i 2topologyKey:s 3whenUnsatisfiable:s 4labelSelector:meta.k8s.io/v1.LabelSelector 5minDomains:i! 6nodeAffinityPolicy:s! 7nodeTaintsPolicy:s! 8matchLabelKeys[s
v1.TypedLocalObjectReference 1apiGroup:s! 2kind:s 3name:s
v1.TypedObjectReference 1apiGroup:s! 2kind:s 3name:s 4namespace:s!
v1.Volume 1name:s 2:v1.VolumeSource
v1.VolumeDevice 1name:s 2devicePath:s
v1.VolumeMount 1name:s 2readOnly:o 3mountPath:s 4subPath:s 5mountPropagation:s! 6subPathExpr:s 7recursiveReadOnly:s! 8bindMountOptions[s
v1.VolumeNodeAffinity 1required:v1.NodeSelector
v1.VolumeProjection 1secret:v1.SecretProjection 2downwardAPI:v1.DownwardAPIProjection 3configMap:v1.ConfigMapProjection 4serviceAccountToken:v1.ServiceAccountTokenProjection 5clusterTrustBundle:v1.ClusterTrustBundleProjection 6podCertificate:v1.PodCertificateProjection
v1.VolumeResourceRequirements 1limits{Q 2requests{Q
v1.VolumeSource 1hostPath:v1.HostPathVolumeSource 2emptyDir:v1.EmptyDirVolumeSource 3gcePersistentDisk:v1.GCEPersistentDiskVolumeSource 4awsElasticBlockStore:v1.AWSElasticBlockStoreVolumeSource 5gitRepo:v1.GitRepoVolumeSource 6secret:v1.SecretVolumeSource 7nfs:v1.NFSVolumeSource 8iscsi:v1.ISCSIVolumeSource 9glusterfs:v1.GlusterfsVolumeSource 10persistentVolumeClaim:v1.PersistentVolumeClaimVolumeSource 11rbd:v1.RBDVolumeSource 12flexVolume:v1.FlexVolumeSource 13cinder:v1.CinderVolumeSource 14cephfs:v1.CephFSVolumeSource 15flocker:v1.FlockerVolumeSource 16downwardAPI:v1.DownwardAPIVolumeSource 17fc:v1.FCVolumeSource 18azureFile:v1.AzureFileVolumeSource 19configMap:v1.ConfigMapVolumeSource 20vsphereVolume:v1.VsphereVirtualDiskVolumeSource 21quobyte:v1.QuobyteVolumeSource 22azureDisk:v1.AzureDiskVolumeSource 23photonPersistentDisk:v1.PhotonPersistentDiskVolumeSource 24portworxVolume:v1.PortworxVolumeSource 25scaleIO:v1.ScaleIOVolumeSource 26projected:v1.ProjectedVolumeSource 27storageos:v1.StorageOSVolumeSource 28csi:v1.CSIVolumeSource 29ephemeral:v1.EphemeralVolumeSource 30image:v1.ImageVolumeSource
v1.VsphereVirtualDiskVolumeSource 1volumePath:s 2fsType:s 3storagePolicyName:s 4storagePolicyID:s
v1.WeightedPodAffinityTerm 1weight:i 2podAffinityTerm:v1.PodAffinityTerm
v1.WindowsSecurityContextOptions 1gmsaCredentialSpecName:s! 2gmsaCredentialSpec:s! 3runAsUserName:s! 4hostProcess:o!
)"
